package io.flotilla.nodes.kafka;

/**
 * A small program in {@code src/test/kafka-clients} that uses somebody else's Kafka client. All
 * take the same arguments:
 *
 * <ul>
 *   <li>{@code produce TOPIC CODEC...} writes key-0 to key-9 with each codec. The value is 200
 *       times "v", and the header "codec" names the codec.
 *   <li>{@code consume TOPIC COUNT} reads in the group TOPIC, and commits.
 *   <li>{@code read TOPIC COUNT OFFSET} reads partition 0.
 *   <li>{@code transact TOPIC OUTCOME...} runs a transaction for each "commit" or "abort". It
 *       writes that word as a key to a new topic with one partition, and sends that record's offset
 *       for the group TOPIC.
 * </ul>
 *
 * <p>They print {@code PARTITION OFFSET KEY VALUE codec=CODEC} for each record. They connect to
 * $SERVERS. If $MECHANISM is set, they trust $CA and log in with $NAME and $TOKEN.
 *
 * @param probe fails if a tool is missing
 * @param install runs once, in a copy of the programs' folder
 */
record OtherClient(
    String name,
    String codecs,
    Transactions transactions,
    String probe,
    String install,
    String command) {

  /** What the client's release can do with transactions. */
  enum Transactions {
    NOTHING,
    READS,
    READS_AND_WRITES
  }

  private static final String ALL = "none gzip snappy lz4 zstd";

  /** A Python with the clients from conda-forge. {@code .ci/run night} installs it. */
  private static final String PYTHON = "\"${KAFKA_CLIENTS_PYTHON:-python3}\"";

  static OtherClient kcat() {
    return new OtherClient("kcat", ALL, Transactions.READS, "kcat -V", "", "bash kcat.sh");
  }

  static OtherClient confluent(String protocol) {
    return new OtherClient(
        "confluent-" + protocol,
        ALL,
        Transactions.READS_AND_WRITES,
        PYTHON + " -c 'import confluent_kafka'",
        "",
        "PROTOCOL=" + protocol + " " + PYTHON + " with_confluent.py");
  }

  static OtherClient debiansKafkaPython() {
    return kafkaPython("python-debian", "/usr/bin/python3", Transactions.NOTHING);
  }

  static OtherClient newKafkaPython() {
    return kafkaPython("python-new", PYTHON, Transactions.READS_AND_WRITES);
  }

  private static OtherClient kafkaPython(String name, String python, Transactions transactions) {
    return new OtherClient(
        name,
        ALL,
        transactions,
        python + " -c 'import kafka, snappy, lz4, zstandard'",
        "",
        python + " with_kafka_python.py");
  }

  static OtherClient kafkaJs() {
    return new OtherClient(
        "kafkajs",
        "none gzip",
        Transactions.READS_AND_WRITES,
        "command -v npm",
        "npm ci --prefer-offline --no-audit",
        "node kafkajs.mjs");
  }

  /** Debian's release sends zstd with Produce v3, which Kafka refuses, too. */
  static OtherClient sarama() {
    return new OtherClient(
        "sarama",
        "none gzip snappy lz4",
        Transactions.READS,
        "go version; ls /usr/share/gocode/src/github.com/{Shopify/sarama,xdg-go/scram}",
        "GO111MODULE=off GOPATH=/usr/share/gocode go build sarama.go",
        "./sarama");
  }

  /** The logins of Kafka 2 call Subject.getSubject, which Java 25 no longer supports. */
  static OtherClient java(String version) {
    String home = System.getProperty(version.startsWith("2.") ? "flotilla.java17" : "java.home");
    String bin = "'" + home + "'/bin/";
    return new OtherClient(
        "java-" + version,
        ALL,
        Transactions.READS_AND_WRITES,
        "command -v mvn && test -x " + bin + "javac",
        Program.fetch("node/src/test/kafka-clients/pom.xml -Dkafka.version=" + version)
            + "; "
            + bin
            + "javac -cp 'lib/*' WithJava.java",
        bin + "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '.:lib/*' WithJava");
  }
}
