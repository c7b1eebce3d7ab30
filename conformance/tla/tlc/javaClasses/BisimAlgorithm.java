import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.StringJoiner;
import java.util.Vector;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import pcal.AST;
import pcal.PCalLocation;
import pcal.ParseAlgorithm;
import pcal.PcalTLAGen;
import pcal.TLAExpr;
import pcal.TLAToken;

/**
 * Parses a PlusCal algorithm with the translator's parser, and writes its tree as the JSON that
 * conformance/tla/modules/algorithmTree.ts describes.
 */
final class BisimAlgorithm {
  private static final Pattern START = Pattern.compile("--(algorithm|fair)\\b");

  static String json(List<String> module) throws Throwable {
    Method removeTabs = Class.forName("pcal.trans").getMethod("removeTabs", List.class);
    removeTabs.setAccessible(true);
    Vector<?> lines = (Vector<?>) removeTabs.invoke(null, module);
    for (int line = 0; ; line++) {
      Matcher start = START.matcher((String) lines.get(line));
      if (!start.find()) continue;
      Object tree = parse(lines, line, start.end(), start.group(1).equals("fair"));
      return "{\"tree\":" + write(tree)
          + ",\"omitsTermination\":" + ParseAlgorithm.omitStutteringWhenDone
          + ",\"fairnessOption\":" + write(pcal.PcalParams.FairnessOption)
          + ",\"lastMinusLabels\":" + write(ParseAlgorithm.minusLabels) + "}";
    }
  }

  private static Object parse(Vector<?> lines, int line, int column, boolean isFair)
      throws Throwable {
    ParseAlgorithm.uncomment(lines, line, column);
    Class<?> reader = Class.forName("pcal.PcalCharReader");
    Constructor<?> create =
        reader.getConstructor(Vector.class, int.class, int.class, int.class, int.class);
    create.setAccessible(true);
    return ParseAlgorithm.class
        .getMethod("getAlgorithm", reader, boolean.class)
        .invoke(null, create.newInstance(lines, line, column, lines.size(), 0), isFair);
  }

  private static String write(Object value) throws IllegalAccessException {
    return switch (value) {
      case String text -> quote(text);
      case Boolean flag -> flag.toString();
      case Integer number -> number.toString();
      case List<?> items -> writeList(items);
      case TLAExpr expression -> writeExpression(expression);
      case TLAToken token -> writeToken(token);
      case AST node -> writeNode(node);
      case null, default -> "null";
    };
  }

  private static String writeList(List<?> items) throws IllegalAccessException {
    StringJoiner list = new StringJoiner(",", "[", "]");
    for (Object item : items) list.add(write(item));
    return list.toString();
  }

  private static String writeNode(AST node) throws IllegalAccessException {
    StringJoiner fields = new StringJoiner(",", "{", "}");
    fields.add("\"kind\":" + quote(node.getClass().getSimpleName()));
    for (Field field : node.getClass().getFields()) {
      if (Modifier.isStatic(field.getModifiers())) continue;
      fields.add(quote(field.getName()) + ":" + write(field.get(node)));
    }
    if (node instanceof AST.Macro || node instanceof AST.Uniprocess || node instanceof AST.Multiprocess)
      fields.add("\"end\":" + writePlace(node.getOrigin().getEnd()));
    return fields.toString();
  }

  private static String writeExpression(TLAExpr expression) throws IllegalAccessException {
    boolean isEnclosed =
        !expression.tokens.isEmpty() && PcalTLAGen.NeedsParentheses(expression.toStringVector());
    return "{\"kind\":\"Expression\",\"isEnclosed\":" + isEnclosed
        + ",\"lines\":" + write(expression.tokens) + "}";
  }

  private static String writeToken(TLAToken token) {
    return quote(token.type == TLAToken.STRING ? "\"" + token.string + "\"" : token.string);
  }

  private static String writePlace(PCalLocation place) {
    return "{\"line\":" + (place.getLine() + 1) + ",\"col\":" + (place.getColumn() + 1) + "}";
  }

  private static String quote(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (char each : text.toCharArray()) {
      boolean isPlain = each >= ' ' && each <= '~' && each != '"' && each != '\\';
      quoted.append(isPlain ? String.valueOf(each) : String.format("\\u%04x", (int) each));
    }
    return quoted.append('"').toString();
  }
}
