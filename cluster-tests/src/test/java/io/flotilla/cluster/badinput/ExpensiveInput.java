package io.flotilla.cluster.badinput;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.UnknownFieldSet;
import io.flotilla.cluster.harness.Night;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.GZIPOutputStream;

/**
 * A request that is cheap to send and expensive to serve. Generated from descriptors, so a new RPC
 * or field is covered without a change here.
 *
 * @param method the full name, as in {@code flotilla.v1.ProducerService/Publish}
 * @param gzip the compressed message
 */
record ExpensiveInput(String method, String shape, ByteString gzip) {

  private static final int UNKNOWN_FIELD = 2_000;

  /** These fit every method. The sizes are just below the node's limits. */
  private static final Map<String, ByteString> COMMON =
      Map.of(
          "empty", gzip(ByteString.EMPTY),
          "16 MB of zeros", gzip(zeros(16_000_000)),
          "1 MB of zeros", gzip(zeros(1_000_000)),
          "unknown fields",
              gzip(repeat(field(UNKNOWN_FIELD, ByteString.EMPTY), Night.ON ? 60_000 : 5_000)));

  /** The inputs for all methods that a node lists by reflection. */
  static List<ExpensiveInput> forAllMethods(Channel node) throws IOException {
    List<ExpensiveInput> all = new ArrayList<>();
    var list = ServerReflectionRequest.newBuilder().setListServices("");
    for (ServiceResponse listed : ask(node, list).getListServicesResponse().getServiceList()) {
      Map<String, DescriptorProto> types = new HashMap<>();
      List<MethodDescriptorProto> methods = new ArrayList<>();
      var files = ServerReflectionRequest.newBuilder().setFileContainingSymbol(listed.getName());
      for (ByteString bytes :
          ask(node, files).getFileDescriptorResponse().getFileDescriptorProtoList()) {
        FileDescriptorProto file = FileDescriptorProto.parseFrom(bytes);
        collect("." + file.getPackage(), file.getMessageTypeList(), types);
        file.getServiceList().stream()
            .filter(service -> listed.getName().equals(file.getPackage() + "." + service.getName()))
            .forEach(service -> methods.addAll(service.getMethodList()));
      }
      for (MethodDescriptorProto method : methods) {
        String name = listed.getName() + "/" + method.getName();
        COMMON.forEach((shape, bytes) -> all.add(new ExpensiveInput(name, shape, bytes)));
        fullFields(method.getInputType(), types)
            .forEach((shape, bytes) -> all.add(new ExpensiveInput(name, shape, gzip(bytes))));
      }
    }
    return all;
  }

  private static ServerReflectionResponse ask(
      Channel node, ServerReflectionRequest.Builder request) {
    return ClientCalls.blockingUnaryCall(
        node,
        ServerReflectionGrpc.getServerReflectionInfoMethod(),
        CallOptions.DEFAULT,
        request.build());
  }

  private static void collect(
      String outer, List<DescriptorProto> inner, Map<String, DescriptorProto> types) {
    for (DescriptorProto type : inner) {
      types.put(outer + "." + type.getName(), type);
      collect(outer + "." + type.getName(), type.getNestedTypeList(), types);
    }
  }

  /** For each list at any depth, messages in which it is long. At night also for each string. */
  private static Map<String, ByteString> fullFields(
      String type, Map<String, DescriptorProto> types) {
    Map<String, ByteString> messages = new LinkedHashMap<>();
    for (FieldDescriptorProto field : Objects.requireNonNull(types.get(type)).getFieldList()) {
      int number = field.getNumber();
      boolean message = field.getType() == FieldDescriptorProto.Type.TYPE_MESSAGE;
      boolean text =
          field.getType() == FieldDescriptorProto.Type.TYPE_STRING
              || field.getType() == FieldDescriptorProto.Type.TYPE_BYTES;
      if (field.getLabel() == Label.LABEL_REPEATED) {
        for (int count : Night.ON ? List.of(1_000, 300_000, 5_000_000) : List.of(100_000)) {
          messages.put(
              field.getName() + " x " + count,
              message || text
                  ? repeat(field(number, ByteString.EMPTY), count)
                  : field(number, ByteString.copyFrom(new byte[count])));
        }
      } else if (text && Night.ON) {
        messages.put(field.getName(), field(number, ByteString.copyFromUtf8("a*".repeat(500_000))));
      }
      if (message) {
        fullFields(field.getTypeName(), types)
            .forEach(
                (shape, inner) ->
                    messages.put(field.getName() + "." + shape, field(number, inner)));
      }
    }
    return messages;
  }

  /** A message of any type that has only an unknown field. */
  static ByteString zeros(int bytes) {
    return field(UNKNOWN_FIELD, ByteString.copyFrom(new byte[bytes]));
  }

  private static ByteString field(int number, ByteString content) {
    return UnknownFieldSet.Field.newBuilder()
        .addLengthDelimited(content)
        .build()
        .toByteString(number);
  }

  private static ByteString repeat(ByteString part, int times) {
    return ByteString.copyFrom(
        part.toString(StandardCharsets.ISO_8859_1).repeat(times), StandardCharsets.ISO_8859_1);
  }

  static ByteString gzip(ByteString plain) {
    ByteString.Output packed = ByteString.newOutput();
    try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
      plain.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return packed.toByteString();
  }

  @Override
  public String toString() {
    return method + ": " + shape;
  }
}
