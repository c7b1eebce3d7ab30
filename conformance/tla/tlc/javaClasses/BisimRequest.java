import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.List;
import tlc2.tool.TLCState;
import tlc2.value.impl.BoolValue;
import tlc2.value.impl.FcnRcdValue;
import tlc2.value.impl.IntValue;
import tlc2.value.impl.ModelValue;
import tlc2.value.impl.RecordValue;
import tlc2.value.impl.SetEnumValue;
import tlc2.value.impl.StringValue;
import tlc2.value.impl.TupleValue;
import tlc2.value.impl.Value;
import util.UniqueString;

/** Reads one request to BisimAuditor. checks/modelCheck/audit/request.ts describes the format. */
class BisimRequest {
  private static final int BOOLEAN = -1;
  private static final int INTEGER = -2;
  private static final int STRING = -3;
  private static final int MODEL_VALUE = -4;
  private static final int SET = -5;
  private static final int TUPLE = -6;
  private static final int FUNCTION = -7;

  final String command;
  final UniqueString[] variables;
  private final IntBuffer words;
  private final List<Value> numbered = new ArrayList<>();

  BisimRequest(DataInputStream input) throws IOException {
    byte[] bytes = new byte[input.readInt()];
    input.readFully(bytes);
    words = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).asIntBuffer();
    command = readText();
    variables = new UniqueString[readInteger()];
    for (int i = 0; i < variables.length; i++) variables[i] = UniqueString.uniqueStringOf(readText());
  }

  boolean hasMore() {
    return words.hasRemaining();
  }

  int readInteger() {
    return words.get();
  }

  List<Integer> readIntegers() {
    List<Integer> integers = new ArrayList<>();
    for (int left = readInteger(); left > 0; left--) integers.add(readInteger());
    return integers;
  }

  TLCState readState() {
    TLCState state = TLCState.Empty.createEmpty();
    for (UniqueString variable : variables) state.bind(variable, readValue());
    return state;
  }

  List<TLCState> readStates() {
    List<TLCState> states = new ArrayList<>();
    for (int left = readInteger(); left > 0; left--) states.add(readState());
    return states;
  }

  private String readText() {
    char[] characters = new char[readInteger()];
    for (int i = 0; i < characters.length; i++) characters[i] = (char) readInteger();
    return new String(characters);
  }

  private Value readValue() {
    int tag = readInteger();
    if (tag >= 0) return numbered.get(tag);
    if (tag == BOOLEAN) return readInteger() == 1 ? BoolValue.ValTrue : BoolValue.ValFalse;
    if (tag == INTEGER) return IntValue.gen(readInteger());
    Value value = readNumberedValue(tag);
    value.normalize();
    numbered.add(value);
    return value;
  }

  private Value readNumberedValue(int tag) {
    return switch (tag) {
      case STRING -> new StringValue(readText());
      case MODEL_VALUE -> ModelValue.make(readText());
      case SET -> new SetEnumValue(readValues(), false);
      case TUPLE -> new TupleValue(readValues());
      case FUNCTION -> function(readValues(), readValues());
      default -> throw new IllegalArgumentException("a value with the tag " + tag);
    };
  }

  private Value[] readValues() {
    Value[] values = new Value[readInteger()];
    for (int i = 0; i < values.length; i++) values[i] = readValue();
    return values;
  }

  private static Value function(Value[] keys, Value[] values) {
    UniqueString[] fields = new UniqueString[keys.length];
    for (int i = 0; i < keys.length; i++) {
      if (!(keys[i] instanceof StringValue key)) return new FcnRcdValue(keys, values, false);
      fields[i] = key.getVal();
    }
    return new RecordValue(fields, values, false);
  }
}
