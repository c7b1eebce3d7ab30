# Builds the C and C++ files of this directory. Add your library to LDLIBS.
CFLAGS ?= -O1 -g -Wall
CXXFLAGS ?= -O1 -g -Wall
override CFLAGS += -std=gnu23
override CXXFLAGS += -std=gnu++23
OBJECTS = $(patsubst %.c,%.o,$(wildcard *.c)) $(patsubst %.cpp,%.o,$(wildcard *.cpp))

.PHONY: run
run: cluster
	./cluster

cluster: $(OBJECTS)
	$(if $(wildcard *.cpp),$(CXX),$(CC)) $(LDFLAGS) -o $@ $(OBJECTS) $(LDLIBS)

$(OBJECTS): $(wildcard *.h)
