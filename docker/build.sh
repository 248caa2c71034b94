#!/usr/bin/env bash
# Builds the image from this source tree:
#   docker/build.sh [--local-base] [TAG]      TAG: flotilla/flotilla:latest by default
#   docker/build.sh --stage-only DIR          stages the image's files from the existing build, without Docker; prints their hash
#   docker/build.sh --base-files              does the slow part of the next --local-base in advance, without Docker
# The base image is eclipse-temurin:25-jre, or BASE_IMAGE. --local-base builds one without a registry, from Debian's
# packages and the JDK that runs Maven. That needs root and debootstrap. The local base is kept for later builds.
# docs/operating/docker.md describes which parts of the image are reproducible.
set -euo pipefail
readonly CALLED_IN=$PWD
cd "$(dirname "$0")/.."
readonly TARGET=docker/target
readonly STAGE=$TARGET/stage
readonly LOCAL_BASE=flotilla/java
readonly BASE_FILES=$TARGET/base.tar
# Matches the native libraries in a jar.
readonly LIBRARY='\.(so|a|dll|dylib|jnilib)$'

fail() {
  printf 'error: %s\n  because %s\n  do      %s\n' "$1" "$2" "$3" >&2
  exit 1
}

main() {
  local base="${BASE_IMAGE:-}" tag=flotilla/flotilla:latest flags=()
  if [[ "${1:-}" == --stage-only ]]; then
    local folder=${2:-}
    [[ -n $folder ]] || fail "cannot stage the image" "no folder was given" "docker/build.sh --stage-only DIR"
    [[ $folder == /* ]] || folder=$CALLED_IN/$folder
    [[ ! -e $folder ]] || fail "cannot stage the image in $folder" "it already exists" "give a folder that does not exist"
    stage "$folder"
    digest "$folder"
    return
  fi
  if [[ "${1:-}" == --base-files ]]; then
    base_files
    return
  fi
  if [[ "${1:-}" == --local-base ]]; then
    shift
    local_base
    base=$LOCAL_BASE
  fi
  [[ $# -eq 0 ]] || tag=$1
  docker info >/dev/null 2>&1 ||
    fail "cannot build the image" "no Docker daemon is reachable" "start Docker, or allow this user to use it"
  # The image gets the classes of javac, which the tests run. The flotilla script would use another compiler.
  echo "building Flotilla with Maven ..." >&2
  mvn -q -B -Dmaven.test.skip -pl node -am package >&2
  echo "removing other platforms' native libraries from the jars ..." >&2
  stage "$STAGE"
  echo "building the image, and preparing fast starts in it (about a minute) ..." >&2
  # BuildKit is a plugin that may be missing. Builders other than Docker's default need --load to keep the image.
  if [[ -z "${DOCKER_BUILDKIT:-}" ]]; then
    if docker buildx version >/dev/null 2>&1; then flags+=(--load); else export DOCKER_BUILDKIT=0; fi
  fi
  SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || echo 1767225600) docker build --quiet --tag "$tag" ${flags[@]+"${flags[@]}"} \
    ${base:+--build-arg BASE_IMAGE="$base"} \
    --build-arg VERSION="$(.ci/version)" --build-arg REVISION="$(git rev-parse --short HEAD 2>/dev/null || echo unknown)" \
    "$STAGE" >/dev/null
  docker image inspect --format '{{.Size}}' "$tag" |
    awk -v tag="$tag" '{printf "%s: %.0f MB\n", tag, $1 / 1e6}'
}

# The time of the last commit. It becomes the modification time of all files.
committed() {
  TZ=UTC git log -1 --format=%cd --date=format-local:%Y-%m-%dT%H:%M:%SZ 2>/dev/null || echo 2026-01-01T00:00:00Z
}

# Stages the image's files. The same sources and JDK give the same contents, names, permissions and times.
stage() {
  local stage=$1 app=$1/flotilla at
  rm -rf "$stage"
  node/src/dist/stage node "$app"
  only_this_platform "$app"/lib/*.jar
  cp docker/entrypoint docker/health docker/node.yaml "$app"
  cp docker/Dockerfile "$stage"
  at=$(committed)
  # Makes the permissions independent of the umask.
  chmod -R u=rwX,go=rX "$stage"
  find "$stage" -exec touch -d "$at" {} +
}

# Prints one hash of the whole folder.
digest() {
  tar -C "$1" --sort=name --owner=0 --group=0 --numeric-owner -c . | sha256sum | cut -d ' ' -f 1
}

# Jars contain native libraries for up to 18 platforms. Keeping only this platform's (with glibc) saves 100 MB.
only_this_platform() {
  local jar ours
  case $(uname -m) in
    aarch64 | arm64) ours='linux-aarch64\.so$|linux_aarch_64\.so$|epoll_aarch_64\.so$|(^|/)linux[/-]aarch64/' ;;
    *) ours='linux64\.so$|linux_x86_64\.so$|epoll_x86_64\.so$|(^|/)linux[/-]amd64/' ;;
  esac
  for jar in "$@"; do
    # No grep -q: it exits at the first match, so unzip would get SIGPIPE and the pipeline would fail.
    if unzip -Z1 "$jar" | grep -E "$LIBRARY" >/dev/null; then lighten "$jar" "$ours"; fi
  done
}

# lighten JAR PATTERN: keeps only the native libraries that match. Repacks the jar with sorted names and a fixed time.
lighten() {
  local jar work
  jar=$(readlink -f "$1")
  work=$(mktemp -d)
  (
    cd "$work"
    unzip -q "$jar"
    find . -type f | sed 's:^\./::' | grep -E "$LIBRARY" | { grep -vE "$2" || true; } | xargs -r rm
    find . -type f | grep -E "$LIBRARY" >/dev/null ||
      fail "cannot build the image" "${jar##*/} lacks libraries for $(uname -m)" "build it on x86-64 or aarch64"
    # The manifest stays unchanged and comes first, where Java expects it.
    {
      echo META-INF/MANIFEST.MF
      find . -type f ! -path ./META-INF/MANIFEST.MF | sed 's:^\./::' | LC_ALL=C sort
    } >"$work.files"
    rm "$jar"
    "${JAVA_HOME:+$JAVA_HOME/bin/}jar" --create --no-manifest --file "$jar" --date 2026-01-01T00:00:00Z "@$work.files"
  )
  rm -rf "$work" "$work.files"
}

# Prints the Debian mirror: DEBIAN_MIRROR, or else this machine's. Without either, debootstrap uses its default.
mirror() {
  if [[ -n "${DEBIAN_MIRROR:-}" ]]; then
    echo "$DEBIAN_MIRROR"
  elif [[ -r /etc/apt/sources.list.d/debian.sources ]]; then
    sed -n 's/^URIs: *\([^ ]*\).*/\1/p' /etc/apt/sources.list.d/debian.sources | head -n 1
  elif [[ -r /etc/apt/sources.list ]]; then
    sed -n 's/^deb  *\(\[[^]]*\]  *\)\{0,1\}\([^ ]*\) .*/\2/p' /etc/apt/sources.list | head -n 1
  fi
}

local_base() {
  if docker image inspect "$LOCAL_BASE" >/dev/null 2>&1; then
    echo "using the existing base image $LOCAL_BASE; to rebuild it, first run docker rmi $LOCAL_BASE" >&2
    return
  fi
  base_files
  docker import --change 'ENV JAVA_HOME=/opt/java' --change 'ENV PATH=/opt/java/bin:/usr/local/bin:/usr/bin:/bin' \
    - "$LOCAL_BASE" <"$BASE_FILES" >/dev/null
  rm "$BASE_FILES"
}

base_files() {
  [[ ! $BASE_FILES -nt docker/build.sh ]] || return 0
  local root=$TARGET/root java=${JAVA_HOME:-$(dirname "$(dirname "$(readlink -f "$(command -v javac)")")")}
  command -v debootstrap >/dev/null ||
    fail "cannot make a base image" "there is no debootstrap" "install it, or build without --local-base"
  echo "making a base image from Debian and $("$java/bin/java" --version | head -n 1) ..." >&2
  rm -rf "$root"
  mkdir -p "$TARGET"
  # shellcheck disable=SC2046 # without a mirror, no argument must be passed
  debootstrap --variant=minbase bookworm "$root" $(mirror) >"$TARGET/debootstrap.log" 2>&1 ||
    fail "cannot make a base image" "debootstrap failed; its output is in $TARGET/debootstrap.log" \
      "fix that, or name another mirror in DEBIAN_MIRROR"
  rm -rf "$root"/var/cache/apt/* "$root"/var/lib/apt/lists/* "$root"/usr/share/{doc,man,locale}/*
  "$java/bin/jlink" --output "$root/opt/java" --generate-cds-archive --strip-debug --no-header-files --no-man-pages --compress zip-6 \
    --add-modules java.base,java.logging,java.management,java.naming,java.net.http,java.security.jgss,java.sql,java.xml,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.management.agent,jdk.unsupported,jdk.zipfs
  tar -C "$root" -cf "$BASE_FILES.new" .
  mv "$BASE_FILES.new" "$BASE_FILES"
  rm -rf "$root"
}

main "$@"
