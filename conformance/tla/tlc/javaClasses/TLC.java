package bisim.tlc2;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.net.ServerSocket;
import java.net.Socket;
import java.rmi.server.RMISocketFactory;
import java.util.Arrays;
import javax.management.MBeanServerFactory;

/**
 * Starts TLC without a listening socket. TLC's fingerprint set is an RMI object, so even a local
 * run listens on all interfaces, and neither TLC nor Java has a flag against that.
 */
public class TLC {
  public static void main(String[] args) throws Exception {
    RMISocketFactory.setSocketFactory(new NoSockets());
    skipPlatformBeans();
    if (Arrays.asList(args).contains("-simulate")) {
      Thread waker = new ProgressWaker();
      waker.setDaemon(true);
      waker.start();
    }
    tlc2.TLC.main(args);
  }

  /**
   * TLC registers its statistics with the platform's JMX server. Java would first fill that server
   * with beans of its own, which TLC does not need, and which cost a seventh of a short run.
   */
  private static void skipPlatformBeans() {
    try {
      Field server = ManagementFactory.class.getDeclaredField("platformMBeanServer");
      server.setAccessible(true);
      if (server.get(null) == null) server.set(null, MBeanServerFactory.createMBeanServer());
    } catch (ReflectiveOperationException | RuntimeException inaccessible) {
      // Java then creates its usual server.
    }
  }

  static class NoSockets extends RMISocketFactory {
    /** The socket is never bound. Closing it ends RMI's accept loop. */
    @Override
    public ServerSocket createServerSocket(int port) throws IOException {
      ServerSocket socket = new ServerSocket();
      socket.close();
      return socket;
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      throw new IOException();
    }
  }

  /** Wakes the thread that reports a simulation's progress, which waits a fixed minute. */
  static class ProgressWaker extends Thread {
    private static final long INTERVAL_MS = 2_000;
    private static final String REPORTER_CLASS = "tlc2.tool.Simulator$ProgressReport";

    @Override
    public void run() {
      try {
        while (true) {
          Thread.sleep(INTERVAL_MS);
          wakeReporter();
        }
      } catch (InterruptedException interrupted) {
        // TLC still reports at its own interval.
      }
    }

    private static void wakeReporter() {
      for (Thread thread : Thread.getAllStackTraces().keySet()) {
        if (!thread.getClass().getName().equals(REPORTER_CLASS)) continue;
        synchronized (thread) {
          thread.notifyAll();
        }
      }
    }
  }
}
