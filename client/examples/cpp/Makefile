# make -j [OUT=FOLDER]: generates the stubs of the public protocol into a folder, by default target, and builds
# the programs there.
OUT ?= target
PROTOS := ../../../proto/src/main/proto
FILES := $(patsubst $(PROTOS)/%,%,$(wildcard $(PROTOS)/flotilla/v1/*.proto))
SERVICES := $(filter %_service.proto,$(FILES))
MESSAGES := $(FILES:%.proto=$(OUT)/%.pb.o)
STUBS := $(OUT)/services.o $(MESSAGES)
PROGRAMS := $(addprefix $(OUT)/,publish publish_secured subscribe consume)
CXXFLAGS += -std=c++17 -I$(OUT) $(shell pkg-config --cflags grpc++ protobuf)
LDLIBS += $(shell pkg-config --libs grpc++ protobuf)

all: $(PROGRAMS)

$(OUT)/generated: $(wildcard $(PROTOS)/flotilla/v1/*.proto)
	mkdir -p $(OUT)
	protoc -I $(PROTOS) --cpp_out=$(OUT) --grpc_out=$(OUT) \
	  --plugin=protoc-gen-grpc="$$(command -v grpc_cpp_plugin)" $(FILES)
	touch $@

# All services in one translation unit. Separate units would each compile gRPC's templates again.
$(OUT)/services.o: $(OUT)/generated
	cat $(SERVICES:%.proto=$(OUT)/%.grpc.pb.cc) > $(OUT)/services.cc
	$(CXX) $(CXXFLAGS) -c -o $@ $(OUT)/services.cc

$(MESSAGES): %.o: $(OUT)/generated
	$(CXX) $(CXXFLAGS) -c -o $@ $*.cc

$(PROGRAMS): $(OUT)/%: %.cpp $(STUBS)
	$(CXX) $(CXXFLAGS) -o $@ $^ $(LDLIBS)
