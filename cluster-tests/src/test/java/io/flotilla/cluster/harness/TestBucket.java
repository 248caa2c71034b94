package io.flotilla.cluster.harness;

import io.flotilla.cluster.harness.BucketAgent.Fault;
import io.flotilla.node.bucket.FaultyBucket;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/**
 * A folder for backups. Nodes that run with {@link #javaOptions} have their requests to it counted,
 * and meet its faults. Confined to the test's thread.
 */
public final class TestBucket implements AutoCloseable {
  private final Path folder;
  private Fault fault = Fault.NONE;

  public TestBucket() {
    try {
      folder = Files.createTempDirectory("flotilla-bucket-");
      Files.createDirectory(objects());
      Files.createFile(folder.resolve(BucketAgent.REQUESTS));
      writeAgent();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    set(Fault.NONE);
  }

  /** Only these classes: the tests' resources would change how a node logs. */
  private void writeAgent() throws IOException {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", BucketAgent.class.getName());
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(agent()), manifest)) {
      for (Class<?> host : List.of(BucketAgent.class, FaultyBucket.class)) {
        for (Class<?> type : host.getNestMembers()) {
          String name = type.getName().replace('.', '/') + ".class";
          jar.putNextEntry(new JarEntry(name));
          try (InputStream code = Objects.requireNonNull(host.getResourceAsStream("/" + name))) {
            code.transferTo(jar);
          }
        }
      }
    }
  }

  private Path agent() {
    return folder.resolve("agent.jar");
  }

  private Path objects() {
    return folder.resolve(BucketAgent.OBJECTS);
  }

  public String url() {
    return objects().toString();
  }

  public List<String> javaOptions() {
    return List.of("-javaagent:" + agent() + "=" + folder);
  }

  /** Replaces the fault, for all nodes at once. */
  public void set(Fault next) {
    try {
      Path unmounted = folder.resolve("unmounted");
      if (fault == Fault.NOT_MOUNTED) {
        Machines.delete(objects());
        Files.move(unmounted, objects());
      }
      if (next == Fault.NOT_MOUNTED) {
        Files.move(objects(), unmounted);
        Files.createDirectories(objects());
      }
      Path link = Files.createSymbolicLink(folder.resolve("next"), Path.of(next.name()));
      Files.move(link, folder.resolve(BucketAgent.FAULT), StandardCopyOption.ATOMIC_MOVE);
      fault = next;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** How many requests have begun so far. */
  public int requests() {
    return (int) folder.resolve(BucketAgent.REQUESTS).toFile().length();
  }

  /** The requests that S3 would have got since {@link #requests} was this number, by kind. */
  public Map<FaultyBucket.Kind, Integer> requestsSince(int number) {
    Map<FaultyBucket.Kind, Integer> counts = new EnumMap<>(FaultyBucket.Kind.class);
    try {
      String letters = Files.readString(folder.resolve(BucketAgent.REQUESTS)).substring(number);
      for (FaultyBucket.Kind kind : FaultyBucket.Kind.values()) {
        counts.put(kind, (int) letters.chars().filter(one -> one == kind.name().charAt(0)).count());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return counts;
  }

  /** Deletes all objects. No backup may run. */
  public void empty() {
    try {
      Machines.delete(Files.move(objects(), folder.resolve("old")));
      Files.createDirectories(objects());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    Machines.delete(folder);
  }
}
