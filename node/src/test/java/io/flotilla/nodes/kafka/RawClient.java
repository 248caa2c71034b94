package io.flotilla.nodes.kafka;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** A connection that sends exactly the requests that a test builds. Not thread-safe. */
final class RawClient implements AutoCloseable {
  private final Socket socket;
  private final DataInputStream in;
  private final Deque<RequestHeader> unanswered = new ArrayDeque<>();
  private int lastId;

  RawClient(int port) throws IOException {
    this(new Socket(InetAddress.getLoopbackAddress(), port));
  }

  RawClient(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(60_000);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
  }

  /** Sends a request and waits for the next response. */
  <A extends ApiMessage> A call(int version, ApiMessage request, Class<A> type) throws IOException {
    send(version, request);
    return receive(type);
  }

  void send(int version, ApiMessage request) throws IOException {
    write(frameOf(version, request));
  }

  /** The bytes of the next request, which the caller must write. */
  byte[] frameOf(int version, ApiMessage request) {
    RequestHeader header =
        new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "raw", ++lastId);
    unanswered.add(header);
    ByteBuffer frame =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    return ByteBuffer.allocate(Integer.BYTES + frame.remaining())
        .putInt(frame.remaining())
        .put(frame)
        .array();
  }

  void write(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  /** The response to the oldest request without one. Checks the correlation id. */
  <A extends ApiMessage> A receive(Class<A> type) throws IOException {
    return type.cast(AbstractResponse.parseResponse(frame(), unanswered.remove()).data());
  }

  ByteBuffer frame() throws IOException {
    return ByteBuffer.wrap(in.readNBytes(in.readInt()));
  }

  /** The node sees the same as after {@link #close}. */
  void shutdownOutput() throws IOException {
    socket.shutdownOutput();
  }

  /** Waits until the node sends something or closes the connection. */
  boolean isClosedByNode() throws IOException {
    try {
      return in.read() < 0;
    } catch (SocketException | SSLException reset) {
      return true;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
