import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.rmi.server.RMISocketFactory;
import java.util.Arrays;

/**
 * Starts TLC's server or a worker so that it listens on one address only. RMI would listen on all
 * interfaces, and neither TLC nor Java has a flag against that.
 *
 * <p>Usage: BisimListener ADDRESS MAIN_CLASS ARGUMENTS...
 */
public class BisimListener extends RMISocketFactory {
  private final InetAddress address;

  private BisimListener(InetAddress address) {
    this.address = address;
  }

  public static void main(String[] args) throws Throwable {
    RMISocketFactory.setSocketFactory(new BisimListener(InetAddress.getByName(args[0])));
    Object rest = Arrays.copyOfRange(args, 2, args.length);
    try {
      Class.forName(args[1]).getMethod("main", String[].class).invoke(null, rest);
    } catch (InvocationTargetException wrapper) {
      throw wrapper.getCause();
    }
  }

  @Override
  public ServerSocket createServerSocket(int port) throws IOException {
    return new ServerSocket(port, 0, address);
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return new Socket(host, port);
  }
}
