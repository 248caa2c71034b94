package io.flotilla.cluster.languages;

import io.flotilla.cluster.harness.NodeProcess;
import java.nio.file.Path;
import java.util.Locale;

/** A language with examples. Its commands are shell lines, which a {@link Project} runs. */
enum Language {
  /** Compiled once. Java would compile a source file for each run, and could not use the cache. */
  JAVA(
      "true",
      "$JAVA_HOME/bin/javac -J-XX:TieredStopAtLevel=1 -proc:none -cp \"$LIB/*\" *.java",
      "$JAVA_HOME/bin/java $JAVA_FLAGS -cp \"$LIB/*:.\" {Program}"),
  NODE(
      "node --version && npm --version && command -v unzip",
      "$PACKAGE $STUBS npm\n{page}",
      "node {program}.mjs"),
  PYTHON(
      "{protoc} && command -v grpc_python_plugin && /usr/bin/python3 -c 'import grpc, pip, wheel'"
          + " && ${EXAMPLES_PYTHON:-python3} -c 'import grpc, pip, google.rpc.status_pb2'",
      // There may be no registry, so pip finds the dependencies among the installed packages.
      """
      $PACKAGE $STUBS python
      python3() { command ${EXAMPLES_PYTHON:-python3} "$@" --system-site-packages --without-pip; }
      {page}\
      """,
      "venv/bin/python {program}.py"),
  RUBY(
      "ruby -e 'require \"grpc\"' && {protoc} && command -v grpc_ruby_plugin",
      "$EXAMPLES/build $PWD",
      "ruby -I . {program}.rb"),
  GO(
      "go version && {protoc} && command -v protoc-gen-go && command -v protoc-gen-go-grpc"
          + " && command -v zip && ls -d /usr/share/gocode/src/google.golang.org/grpc",
      """
      $PACKAGE $STUBS go
      export GOPROXY=file://$STUBS/libraries GOSUMDB=off
      # Debug information and garbage collection take much of a build's time.
      export GOFLAGS='-modcacherw -ldflags=-w' GOGC=400
      # With a fixed folder, Go reuses the libraries that an earlier run has compiled.
      export GOMODCACHE=$EXAMPLES/target/modules
      rm -rf $GOMODCACHE
      # Go's index would still list the files that this snapshot had in an earlier run.
      export GODEBUG=goindex=0
      {page}
      for program in publish subscribe work; do go build $program.go connection.go; done\
      """,
      "./{program}"),
  CPP(
      "g++ --version && make --version && {protoc} && command -v grpc_cpp_plugin"
          + " && pkg-config --print-errors --exists grpc++ protobuf",
      "make -j2 -C $EXAMPLES OUT=$PWD",
      "./{program}");

  /** The examples of all languages, a folder each. */
  static final Path EXAMPLES = NodeProcess.home().resolve("client/examples");

  /** Succeeds if the tools are installed. */
  final String probe;

  /** Makes the programs runnable. {@code {page}} is the first commands of the language's page. */
  final String install;

  final String run;

  Language(String probe, String install, String run) {
    this.probe = probe;
    this.install = install;
    this.run = run;
  }

  /** Whether {@code proto/package} builds its stubs. Such a language also has a worker. */
  boolean isPackaged() {
    return install.contains("$PACKAGE");
  }

  Path folder() {
    return EXAMPLES.resolve(folderName());
  }

  String folderName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
