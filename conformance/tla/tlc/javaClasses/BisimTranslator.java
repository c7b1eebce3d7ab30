import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import pcal.MappingObject;
import pcal.PcalParams;
import pcal.TLAtoPCalMapping;

/**
 * The main class that runs the PlusCal translator, and prints its mapping from the translation to the
 * algorithm, and then the algorithm's tree. The translator exits when it is done, so a shutdown hook
 * prints them. Both the class `trans` and the field `mapping` are hidden, and have been the same in
 * every version since 2011.
 */
public class BisimTranslator extends Thread {
  private final List<String> module;

  private BisimTranslator(List<String> module) {
    this.module = module;
  }

  public static void main(String[] args) throws Exception {
    List<String> module = Files.readAllLines(Path.of(args[args.length - 1]));
    Runtime.getRuntime().addShutdownHook(new BisimTranslator(module));
    Method main = Class.forName("pcal.trans").getMethod("main", String[].class);
    main.setAccessible(true);
    main.invoke(null, (Object) args);
  }

  @Override
  public void run() {
    try {
      Field mapping = TLAtoPCalMapping.class.getDeclaredField("mapping");
      mapping.setAccessible(true);
      MappingObject.printMapping((MappingObject[][]) mapping.get(PcalParams.tlaPcalMapping));
      System.out.println("@algorithm");
      System.out.println(BisimAlgorithm.json(module));
    } catch (Throwable cause) {
      throw new IllegalStateException(cause);
    }
  }
}
