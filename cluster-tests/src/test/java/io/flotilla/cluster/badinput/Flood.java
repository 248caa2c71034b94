package io.flotilla.cluster.badinput;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Compressor;
import io.grpc.CompressorRegistry;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps a number of calls open, and sends the inputs in turn until it is closed. Compresses nothing
 * while it runs, so it takes little CPU time from a node on the same machine. Thread-safe.
 */
final class Flood implements AutoCloseable {

  private final ManagedChannel channel;
  private final List<ExpensiveInput> inputs;
  private final AtomicInteger sent = new AtomicInteger();
  private final Map<ExpensiveInput, Status> results = new ConcurrentHashMap<>();

  Flood(ManagedChannelBuilder<?> node, List<ExpensiveInput> inputs, int calls) {
    CompressorRegistry compressors = CompressorRegistry.newEmptyInstance();
    compressors.register(new Unchanged());
    this.channel = node.compressorRegistry(compressors).disableRetry().build();
    this.inputs = List.copyOf(inputs);
    for (int i = 0; i < calls; i++) {
      sendNext();
    }
  }

  /** How the node has responded to each input so far. A lost connection is no response. */
  Map<ExpensiveInput, Status> results() {
    return results;
  }

  boolean allAnswered() {
    return results.size() == inputs.size();
  }

  private void sendNext() {
    send(inputs.get(sent.getAndIncrement() % inputs.size()));
  }

  private void send(ExpensiveInput input) {
    if (channel.isShutdown()) {
      return;
    }
    var method =
        MethodDescriptor.newBuilder(new Unchanged(), new Unchanged())
            .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
            .setFullMethodName(input.method());
    var call =
        channel.newCall(
            method.build(), CallOptions.DEFAULT.withCompression("gzip").withWaitForReady());
    synchronized (call) { // A call is not thread-safe.
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(InputStream response) {
              results.put(input, Status.OK);
              synchronized (call) {
                call.cancel("one response is enough", null);
              }
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              if (status.isOk() || !trailers.keys().isEmpty()) {
                results.putIfAbsent(input, status);
              }
              if (results.containsKey(input)) {
                sendNext();
              } else {
                send(input);
              }
            }
          },
          new Metadata());
      call.request(1);
      call.sendMessage(input.gzip().newInput());
      call.halfClose();
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /** Passes bytes that are serialized and compressed already. */
  private static final class Unchanged
      implements Compressor, MethodDescriptor.Marshaller<InputStream> {

    @Override
    public String getMessageEncoding() {
      return "gzip";
    }

    @Override
    public OutputStream compress(OutputStream out) {
      return out;
    }

    @Override
    public InputStream stream(InputStream bytes) {
      return bytes;
    }

    @Override
    public InputStream parse(InputStream bytes) {
      return bytes;
    }
  }
}
