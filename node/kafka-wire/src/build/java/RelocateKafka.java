import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.Remapper;

/**
 * Copies the protocol classes of kafka-clients to target/classes, in another package, with all
 * classes that they refer to. Maven runs it in the module's folder before the compiler. The shade
 * plugin would run only when the jar is built, which is too late for {@code mvn test}.
 */
final class RelocateKafka extends Remapper {
  private static final String FROM = "org/apache/kafka/";
  private static final String TO = "io/flotilla/kafka/wire/";
  private static final Pattern ROOTS =
      Pattern.compile(
          FROM + "(common/requests/[^/]+|clients/consumer/internals/ConsumerProtocol)\\.class");
  private static final Path CLASSES = Path.of("target/classes");

  private final Set<String> found = new HashSet<>();
  private final Deque<String> waiting = new ArrayDeque<>();
  private final Set<Path> written = new HashSet<>();

  private RelocateKafka() {
    super(Opcodes.ASM9);
  }

  public static void main(String[] args) throws IOException {
    try (ZipFile jar = new ZipFile("target/original/kafka-clients.jar")) {
      new RelocateKafka().copy(jar);
    }
  }

  private void copy(ZipFile jar) throws IOException {
    jar.stream()
        .map(ZipEntry::getName)
        .filter(ROOTS.asMatchPredicate())
        .forEach(name -> map(name.replace(".class", "")));
    while (!waiting.isEmpty()) {
      String name = waiting.remove();
      ClassWriter copy = new ClassWriter(0);
      new ClassReader(read(jar, name + ".class")).accept(new ClassRemapper(copy, this), 0);
      write(map(name) + ".class", copy.toByteArray());
    }
    for (String name : List.of("LICENSE", "NOTICE")) {
      write("META-INF/" + name, read(jar, name));
    }
    try (Stream<Path> files = Files.walk(CLASSES.resolve(TO))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!written.contains(file) && !file.endsWith("package-info.class")) {
          Files.delete(file); // From another version of Kafka.
        }
      }
    }
  }

  /** Returns the new name of a class, and notes that it must be copied. */
  @Override
  public String map(String name) {
    if (!name.startsWith(FROM)) {
      return name;
    }
    // The shaded libraries are for client telemetry, which nodes do not offer.
    if (!name.startsWith(FROM + "shaded/") && found.add(name)) {
      waiting.add(name);
    }
    return TO + name.substring(FROM.length()).replaceFirst("^common/", "");
  }

  private static byte[] read(ZipFile jar, String name) throws IOException {
    return jar.getInputStream(jar.getEntry(name)).readAllBytes();
  }

  /** Leaves an unchanged file alone, so that Maven does not compile the other modules again. */
  private void write(String name, byte[] content) throws IOException {
    Path file = CLASSES.resolve(name);
    written.add(file);
    if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), content)) {
      Files.createDirectories(file.getParent());
      Files.write(file, content);
    }
  }
}
