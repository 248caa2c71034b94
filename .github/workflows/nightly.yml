name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # A job may take six hours, and all parts together take longer.
  test:
    strategy:
      fail-fast: false
      matrix:
        parts:
          - verify junit long container benchmarks librdkafka release
          - nightly
          - campaign soak
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run night ${{ matrix.parts }}
  coverage:
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run night coverage
      keep: cluster-tests/target/site/jacoco-aggregate
