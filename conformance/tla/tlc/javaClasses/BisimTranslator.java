import java.lang.reflect.Field;
import java.lang.reflect.Method;
import pcal.MappingObject;
import pcal.PcalParams;
import pcal.TLAtoPCalMapping;

/**
 * The main class that runs the PlusCal translator, and prints its mapping from the translation to the
 * algorithm. The translator exits when it is done, so a shutdown hook prints it. Both the class
 * `trans` and the field `mapping` are hidden, and have been the same in every version since 2011.
 */
public class BisimTranslator extends Thread {
  public static void main(String[] args) throws ReflectiveOperationException {
    Runtime.getRuntime().addShutdownHook(new BisimTranslator());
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
    } catch (ReflectiveOperationException cause) {
      throw new IllegalStateException(cause);
    }
  }
}
