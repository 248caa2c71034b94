package io.flotilla.client.tracing;

import io.flotilla.client.Event;
import io.flotilla.client.Handler;
import io.flotilla.client.Header;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Traces events with OpenTelemetry. {@link #sending} creates a span for each published event, and
 * adds the trace context to the event's headers. {@link #processing} creates a child span while the
 * event is handled. Nodes with tracing enabled add their own spans to the trace. Thread-safe.
 */
public final class EventTracing {

  private static final TextMapGetter<ReceivedEvent> HEADERS = new Headers();

  private final Tracer tracer;
  private final TextMapPropagator propagator;

  private EventTracing(OpenTelemetry openTelemetry) {
    this.tracer =
        openTelemetry
            .tracerBuilder("io.flotilla.client")
            .setSchemaUrl(SpanNames.SCHEMA_URL)
            .build();
    this.propagator = openTelemetry.getPropagators().getTextMapPropagator();
  }

  /** Creates spans with this instance. Its propagators decide which headers are added to events. */
  public static EventTracing of(OpenTelemetry openTelemetry) {
    return new EventTracing(openTelemetry);
  }

  /** Wraps the producer so that it creates spans. Closing either one closes both. */
  public Producer sending(Producer producer) {
    return new TracedProducer(this, producer);
  }

  /**
   * Wraps the handler so that it runs in a span of the event's trace. That span is current during
   * the call. For {@code Subscriber.forEach}, {@code GroupConsumer.run} and {@code Worker.run}.
   */
  public <X extends Exception> Handler<ReceivedEvent, X> processing(
      Handler<ReceivedEvent, X> handler) {
    return event -> process(event, handler);
  }

  private <X extends Exception> void process(ReceivedEvent event, Handler<ReceivedEvent, X> handler)
      throws X {
    Span span =
        tracer
            .spanBuilder(SpanNames.PROCESS + " " + event.topic())
            .setParent(contextOf(event))
            .setSpanKind(SpanKind.CONSUMER)
            .setAttribute(SpanNames.SYSTEM, SpanNames.SYSTEM_NAME)
            .setAttribute(SpanNames.OPERATION, SpanNames.PROCESS)
            .setAttribute(SpanNames.OPERATION_TYPE, SpanNames.PROCESS)
            .setAttribute(SpanNames.DESTINATION, event.topic())
            .setAttribute(SpanNames.PARTITION, String.valueOf(event.partition()))
            .setAttribute(SpanNames.OFFSET, event.offset())
            .startSpan();
    try (Scope current = span.makeCurrent()) {
      handler.handle(event);
    } catch (Exception | Error e) {
      span.setStatus(StatusCode.ERROR).setAttribute(SpanNames.ERROR, e.getClass().getName());
      throw e;
    } finally {
      span.end();
    }
  }

  /** The context in which the event was published, on top of the current one. */
  public Context contextOf(ReceivedEvent event) {
    return propagator.extract(Context.current(), event, HEADERS);
  }

  Span sendBegins(String topic) {
    return tracer
        .spanBuilder(SpanNames.SEND + " " + topic)
        .setSpanKind(SpanKind.PRODUCER)
        .setAttribute(SpanNames.SYSTEM, SpanNames.SYSTEM_NAME)
        .setAttribute(SpanNames.OPERATION, SpanNames.SEND)
        .setAttribute(SpanNames.OPERATION_TYPE, SpanNames.SEND)
        .setAttribute(SpanNames.DESTINATION, topic)
        .startSpan();
  }

  /** The event with the span's context; one that has been given a context before keeps that. */
  Event carrying(Span span, Event event) {
    List<Header> headers = new ArrayList<>(event.headers());
    propagator.inject(
        Context.current().with(span),
        headers,
        (carrier, key, value) -> {
          if (carrier != null && carrier.stream().noneMatch(h -> h.key().equals(key))) {
            carrier.add(Header.of(key, value));
          }
        });
    return new Event(event.key(), event.value(), headers, event.timestamp());
  }

  /** Reads an event's headers as text. */
  private static final class Headers implements TextMapGetter<ReceivedEvent> {

    @Override
    @SuppressWarnings("deprecation") // The application's propagators may still call it.
    public Iterable<String> keys(ReceivedEvent event) {
      return event.headers().stream().map(Header::key).toList();
    }

    @Override
    public @Nullable String get(@Nullable ReceivedEvent event, String key) {
      if (event != null) {
        for (Header header : event.headers()) {
          if (header.key().equals(key)) {
            return new String(header.value(), StandardCharsets.US_ASCII);
          }
        }
      }
      return null;
    }
  }
}
