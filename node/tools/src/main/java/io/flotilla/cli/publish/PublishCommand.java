package io.flotilla.cli.publish;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ErrorReport;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.cli.publish.EventLines.Kind;
import io.flotilla.cli.publish.EventLines.Line;
import io.flotilla.cli.scheduled.ScheduleOutput;
import io.flotilla.client.Compression;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.Header;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerOptions;
import io.flotilla.client.ScheduleStatus;
import io.flotilla.files.TextFile;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code flotilla publish TOPIC [FILE]}. */
@Examples(
    value = {
      "echo 'Bruno started following you.' | flotilla publish notifications --key 1",
      "flotilla publish notifications --key 1 --value 'Chloé liked your photo.'",
      "flotilla publish notifications events.ndjson.zst"
    },
    seeAlso = {"flotilla subscribe", "flotilla scheduled", "flotilla topic create"})
public final class PublishCommand extends ClusterAction<PublishOutput> {

  /** How long to wait for responses to events in flight after Ctrl-C. */
  private static final Duration LAST_RESPONSES = Duration.ofSeconds(3);

  /**
   * The producer's buffer size. An event's timeout starts when it is buffered, so a slow network
   * must drain the buffer within {@code --timeout}: 0.4 MB/s by default. This is still many times
   * the bytes in flight.
   */
  private static final long BUFFER_BYTES = 4 << 20;

  /** The input formats. */
  enum LineKind {
    LINES,
    NDJSON
  }

  @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FILE",
      description =
          "The text to publish; - is standard input. Files named .zst and .gz are decompressed."
              + " A file is checked before anything is published, a pipe line by line. Default: -")
  String file = Input.STANDARD;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "lines: each line is a value. ndjson: each line is {\"key\", \"value\", \"headers\","
              + " \"timestamp\", \"partition\"}, of which value is required. A string value is"
              + " stored as its text, other JSON as compact JSON. null is a tombstone, which goes"
              + " to each partition that has its key. A timestamp is RFC 3339 or milliseconds."
              + " Default: ndjson for files named .ndjson, .jsonl and .json, else lines.")
  @Nullable LineKind format;

  @Option(
      names = "--value",
      paramLabel = "TEXT",
      description =
          "Publishes one event with this value. @FILE reads the value from a file, and - from"
              + " standard input. Use @@ for a value that begins with @.")
  @Nullable String value;

  @Option(
      names = {"-k", "--key"},
      paramLabel = "KEY",
      description = "The key for events that have none. Events with the same key keep their order.")
  @Nullable String key;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "K:V",
      converter = HeaderConverter.class,
      description = "A header of every event; may be repeated.")
  List<Header> headers = List.of();

  @Option(
      names = "--partition",
      paramLabel = "P",
      description = "Publishes to this partition. Default: the line's own, or decided by the key.")
  @Nullable Integer partition;

  @Option(
      names = "--compression",
      paramLabel = "KIND",
      description = "none, zstd or lz4. Default: zstd.")
  @Nullable Compression compression;

  @Option(
      names = "--linger",
      paramLabel = "DURATION",
      description =
          "How long to wait for more events before a batch is sent, such as 5ms. Default: 0ms.")
  Duration linger = Duration.ZERO;

  @Option(
      names = "--producer",
      paramLabel = "NAME",
      description = "A stable producer name. A new producer with the same name fences the old one.")
  @Nullable String producerName;

  @Option(
      names = "--create",
      description = "Creates the topic if it is missing, with the cluster's defaults.")
  boolean create;

  @Mixin Later later = new Later();

  /** Set when some events failed. It is part of the error's first line. */
  private String counts = "";

  private boolean scheduling;

  @Override
  protected String topic() {
    return topic;
  }

  @Override
  protected String intent() {
    // After a lost response, the id is needed to repeat or cancel the event.
    return scheduling
        ? "schedule event \"" + later.id() + "\" in \"" + topic + "\""
        : "publish to \"" + topic + "\"" + counts;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    if (value != null && (format == LineKind.NDJSON || !file.equals(Input.STANDARD))) {
      throw CliException.usage(
          "cannot publish --value together with a file or --format",
          "--value is the only event of the call, and its bytes are stored as they are",
          "leave one of them out");
    }
    if (later.isGiven()) {
      return schedule(client, printer);
    }
    TopicCheck.Found found = TopicCheck.require(client.admin(), topic, create, printer.terminal());
    Tally tally = new Tally();
    try (Producer producer = client.producer(options());
        WaitNote note = new WaitNote(tally, client.admin(), printer.terminal(), timeout())) {
      Publishing publishing =
          new Publishing(
              producer,
              new KeyHomes(client, found.topic()),
              new Publishing.Defaults(found.topic(), Publishing.utf8(key), headers, partition),
              tally,
              printer.terminal());
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> interrupted(tally, printer), "interrupted"));
      if (value != null) {
        byte[] bytes = OneValue.of(value, printer.terminal().in());
        publishing.add(new Line(Event.of(bytes)), 1);
      } else {
        try (Input input = Input.open(file, printer.terminal())) {
          int bytesMax = client.admin().batchBytesMax();
          if (input.isStored()) {
            read(input, publishing, bytesMax, false);
          }
          read(input, publishing, bytesMax, true);
        }
      }
      publishing.finish();
      if (!tally.conclude()) {
        return ExitCode.INTERRUPTED;
      }
      failOn(tally);
      printer.one(publishing.output(found.created()), PublishOutput::text);
      return ExitCode.DONE;
    } finally {
      var unused = tally.conclude();
    }
  }

  private ExitCode schedule(FlotillaClient client, Printer printer) throws IOException {
    if ((later.delay == null) == (later.at == null)) {
      throw cannot("a scheduled event needs either --in or --at", "give one, such as --in 24h");
    }
    if (value == null) {
      throw cannot("--in and --at schedule one event", "give it with --value TEXT, @FILE or -");
    }
    if (partition != null || producerName != null) {
      throw cannot(
          "a scheduled event is placed and named by its key and id",
          "leave --partition and --producer out");
    }
    boolean created =
        TopicCheck.require(client.admin(), topic, create, printer.terminal()).created();
    byte[] keyBytes = Publishing.utf8(key);
    byte[] bytes = OneValue.of(value, printer.terminal().in());
    long started = System.nanoTime();
    scheduling = true;
    ScheduleStatus status =
        later.schedule(
            client.scheduler().withRevision(later.revision),
            topic,
            new Event(keyBytes, bytes, headers, null));
    ScheduleOutput scheduled = ScheduleOutput.of(later.id(), status);

    printer.one(
        new PublishOutput(
            topic,
            1,
            1,
            bytes.length + (keyBytes == null ? 0L : keyBytes.length),
            (System.nanoTime() - started) / 1_000_000,
            status.partition(),
            status.offset(),
            created,
            scheduled),
        scheduled.text(topic, utc()));
    return ExitCode.DONE;
  }

  private ProducerOptions options() {
    Duration patience = timeout();
    return ProducerOptions.builder()
        .name(producerName)
        .linger(linger)
        .compression(compression)
        .bufferBytes(BUFFER_BYTES)
        .deliveryTimeout(patience)
        .maxBlock(patience)
        .build();
  }

  /** Handles Ctrl-C, wherever the command's thread waits, and reports progress. Exit code 130. */
  private void interrupted(Tally tally, Printer printer) {
    if (!tally.conclude()) {
      return;
    }
    try {
      tally.awaitResponses(LAST_RESPONSES);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    long line = tally.nextLine();
    new ErrorReport(
            "INTERRUPTED",
            ExitCode.INTERRUPTED.number(),
            "publishing to \"%s\" was interrupted: %s published"
                .formatted(topic, Text.count(tally.acknowledged(), "event")),
            null,
            tally.uncertain() == 0
                ? "everything before line " + line + " is published, nothing from there on"
                : Text.count(tally.uncertain(), "more event") + " may or may not be published",
            "publish from line " + line + " on" + rest(line),
            null)
        .lines(printer.format())
        .forEach(printer::note);
  }

  private Kind kind() {
    return format == null ? Kind.of(file) : format == LineKind.NDJSON ? Kind.NDJSON : Kind.VALUE;
  }

  /** Reads all lines, to publish them or only to check them. */
  private void read(Input input, Publishing publishing, int bytesMax, boolean send) {
    long done = 0;
    try (TextFile text = input.text()) {
      EventLines lines = new EventLines(text, kind());
      try {
        for (Line line = lines.next(); line != null; line = lines.next()) {
          publishing.check(line);
          publishing.checkLimits(line, bytesMax);
          if (send && !publishing.add(line, lines.number())) {
            return;
          }
          done = lines.number();
        }
      } catch (BadLineException e) {
        String advice =
            format == null
                ? "correct it, or take each line as a value with --format lines,"
                    + " or the file as one with --value @FILE"
                : "correct it";
        String what = "line " + lines.number() + " of " + name() + ": " + e.getMessage();
        throw refusal(what, advice, lines.number(), publishing);
      }
    } catch (FileSystemException notText) {
      throw refusal(
          name() + (done == 0 ? "" : " after line " + done) + ": " + notText.getReason(),
          "unpack it, or convert it: iconv -f ENCODING -t UTF-8; --value @FILE takes any bytes",
          done + 1,
          publishing);
    } catch (IOException e) {
      publishing.finish();
      throw CliException.local(
          "cannot publish " + name() + ": it cannot be read after line " + done,
          e.getMessage() == null ? e.toString() : e.getMessage(),
          "check that its format matches its extension; " + published(publishing.tally()));
    }
  }

  private CliException refusal(String what, String advice, long line, Publishing publishing) {
    publishing.finish();
    Tally tally = publishing.tally();
    failOn(tally);
    return CliException.usage(
        "cannot publish " + what,
        "each line is one event; " + published(tally),
        advice + (tally.acknowledged() == 0 ? "" : "; then publish from line " + line + " on"));
  }

  private String name() {
    return file.equals(Input.STANDARD) ? "standard input" : file;
  }

  private static String published(Tally tally) {
    return tally.acknowledged() == 0
        ? "nothing was published"
        : "published before it: " + Text.count(tally.acknowledged(), "event");
  }

  /** A shell command that prints the input from this line on; empty unless it is a plain file. */
  private String rest(long line) {
    boolean plain = value == null && !file.equals(Input.STANDARD) && !Input.isPacked(file);
    return (kind() == Kind.NDJSON ? ", with --format ndjson" : "")
        + (plain ? ": tail -n +" + line + " " + file : "");
  }

  /** If an event failed, throws an error with the progress and the cause. */
  private void failOn(Tally tally) {
    Tally.FirstFailure first = tally.firstFailure();
    if (first == null) {
      return;
    }
    boolean several = tally.acknowledged() + tally.failed() > 1;
    counts = several ? counts(tally, first) : "";
    if (first.cause() instanceof FlotillaClientException failure) {
      throw failure;
    }
    throw CliException.usage(
        "cannot " + intent() + ": " + first.cause().getMessage(),
        "the event is invalid",
        "correct it and publish from there on");
  }

  private static String counts(Tally tally, Tally.FirstFailure first) {
    return String.format(
        " (%s acknowledged, %s not; the first failure is line %d, and reading ended at line %d)",
        Text.count(tally.acknowledged()),
        Text.count(tally.failed()),
        first.line(),
        tally.lastLine());
  }

  /** Parses {@code K:V}. */
  static final class HeaderConverter implements ITypeConverter<Header> {

    @Override
    public Header convert(String text) {
      int colon = text.indexOf(':');
      if (colon < 1) {
        throw new TypeConversionException("\"" + text + "\" is not a header such as trace:4711");
      }
      return Header.of(text.substring(0, colon), text.substring(colon + 1));
    }
  }
}
