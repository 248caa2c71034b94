# The rules that proto/check applies to the protocol.
version: v2
modules:
  - path: src/main/proto
lint:
  use:
    - STANDARD
    # Every public element needs a comment. A oneof is documented by its message.
    - COMMENT_ENUM
    - COMMENT_ENUM_VALUE
    - COMMENT_FIELD
    - COMMENT_MESSAGE
    - COMMENT_RPC
    - COMMENT_SERVICE
  except:
    # flotilla.v1 has two Java packages. RPCs are in io.flotilla.proto.v1. The value types that the broker's core may
    # use are in io.flotilla.proto.types.v1. So a test can check that the core does not depend on gRPC.
    - PACKAGE_SAME_JAVA_PACKAGE
  ignore_only:
    # In stored and internal messages, fields with self-explanatory names need no comment.
    COMMENT_ENUM_VALUE:
      - src/main/proto/flotilla/state
    COMMENT_FIELD:
      - src/main/proto/flotilla/state
      - src/main/proto/flotilla/internal
breaking:
  # Also covers internal and stored messages. Both must stay compatible with the previous version.
  use:
    - FILE
