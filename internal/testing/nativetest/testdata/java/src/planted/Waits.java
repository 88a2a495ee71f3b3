package planted;

import java.io.IOException;
import java.net.Socket;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Prints how and in which order several waits end. */
public final class Waits {
  private static final int TICK = 300;

  private interface Wait {
    Object run() throws Exception;
  }

  private Waits() {}

  private static Thread start(String name, Wait wait) {
    Thread thread = new Thread(() -> {
      Object result;
      try {
        result = wait.run();
      } catch (Exception e) {
        result = e.getClass().getName();
      }
      System.out.print(name);
      System.out.print(": ");
      System.out.println(result);
    });
    thread.start();
    return thread;
  }

  private static Socket awaitingRedis() throws IOException {
    Socket socket = new Socket(System.getenv("REDIS_HOST"), Integer.parseInt(System.getenv("REDIS_PORT")));
    socket.getOutputStream().write("*3\r\n$5\r\nBLPOP\r\n$5\r\nempty\r\n$1\r\n0\r\n".getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  public static void main(String[] args) throws Exception {
    Path log = Files.writeString(Files.createTempFile("waits", ".log"), "a temporary file");
    System.out.println(Files.readString(log));
    Files.delete(log);

    Socket patient = awaitingRedis();
    Socket impatient = awaitingRedis();
    impatient.setSoTimeout(2 * TICK);
    Selector selector = Selector.open();
    Timer timer = new Timer(true);
    start("closed socket", () -> patient.getInputStream().read());
    start("selector", () -> selector.select());
    Thread sleeper = start("interrupted", () -> new CompletableFuture<String>().get());
    start("wall clock", () -> {
      LockSupport.parkUntil(System.currentTimeMillis() + 3 * TICK);
      return "reached";
    });
    start("socket timeout", () -> impatient.getInputStream().read());
    start("future", () -> new CompletableFuture<String>().get(TICK, TimeUnit.MILLISECONDS));
    timer.schedule(new TimerTask() {
      @Override
      public void run() {
        sleeper.interrupt();
      }
    }, 4 * TICK);
    Thread.sleep(5 * TICK);
    selector.wakeup();
    Thread.sleep(TICK);
    patient.close();
  }
}
