package io.flotilla.node.broker.work;

import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.group.OffsetRouting;
import io.flotilla.node.broker.request.PageToken;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.broker.stream.ResponseStream;
import io.flotilla.proto.v1.ListFailingRequest;
import io.flotilla.proto.v1.ListFailingResponse;
import io.flotilla.proto.v1.RetryEventsRequest;
import io.flotilla.proto.v1.RetryEventsResponse;
import io.flotilla.proto.v1.SkipEventsRequest;
import io.flotilla.proto.v1.SkipEventsResponse;
import io.flotilla.proto.v1.WorkRequest;
import io.flotilla.proto.v1.WorkResponse;
import java.util.concurrent.CompletableFuture;

/** Opens the streams of workers, and lists, retries and skips failing events. Thread-safe. */
public final class WorkApi {
  private final WorkContext node;
  private final FailingCalls failing;

  public WorkApi(WorkContext node, PageToken pages, OffsetRouting offsets) {
    this.node = node;
    this.failing = new FailingCalls(node, pages, offsets);
  }

  public RequestStream<WorkRequest> work(Admission call, ResponseStream<WorkResponse> responses) {
    return new WorkCall(node, call.exchange(WorkRequest.getDescriptor(), responses)).begin();
  }

  public CompletableFuture<ListFailingResponse> listFailing(
      Admission call, ListFailingRequest request) {
    return call.serve(request, context -> failing.list(request, context));
  }

  public CompletableFuture<RetryEventsResponse> retryEvents(
      Admission call, RetryEventsRequest request) {
    return call.serve(
        request,
        context ->
            failing
                .resolve(request.getGroup(), request.getSelection(), false, context)
                .thenApply(
                    count -> RetryEventsResponse.newBuilder().setChangedEvents(count).build()));
  }

  public CompletableFuture<SkipEventsResponse> skipEvents(
      Admission call, SkipEventsRequest request) {
    return call.serve(
        request,
        context ->
            failing
                .resolve(request.getGroup(), request.getSelection(), true, context)
                .thenApply(
                    count -> SkipEventsResponse.newBuilder().setChangedEvents(count).build()));
  }
}
