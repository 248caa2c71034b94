package io.flotilla.nodes.released;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.nodes.fixture.SecuredNodes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Calls a node of any release as one user. Requests are in protobuf's text format. */
record Calls(Channel channel, String token) {
  private static final Duration WAIT_MAX = Duration.ofMinutes(1);

  /** Also waits through the errors of nodes that have just started. */
  static ConditionFactory eventually() {
    return Awaitility.await().atMost(WAIT_MAX).pollInSameThread().ignoreExceptions();
  }

  Calls as(String otherToken) {
    return new Calls(channel, otherToken);
  }

  <Q extends Message, R> R call(MethodDescriptor<Q, R> method, String request) {
    return call(method, parse(method, request));
  }

  <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return ClientCalls.blockingUnaryCall(loggedIn(), method, options(), request);
  }

  <Q extends Message, R> List<R> stream(MethodDescriptor<Q, R> method, String request) {
    return ImmutableList.copyOf(
        ClientCalls.blockingServerStreamingCall(
            loggedIn(), method, options(), parse(method, request)));
  }

  private static CallOptions options() {
    return CallOptions.DEFAULT.withDeadlineAfter(WAIT_MAX).withMaxInboundMessageSize(16 << 20);
  }

  private Channel loggedIn() {
    Metadata headers = new Metadata();
    headers.put(SecuredNodes.AUTHORIZATION, "Bearer " + token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static <Q extends Message> Q parse(MethodDescriptor<Q, ?> method, String text) {
    var marshaller = (PrototypeMarshaller<Q>) method.getRequestMarshaller();
    try {
      return TextFormat.parse(text, requireNonNull(marshaller.getMessageClass()));
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }
}
