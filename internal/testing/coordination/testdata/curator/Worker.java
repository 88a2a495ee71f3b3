import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/** Works under one of Curator's recipes. The argument selects the recipe, or its bug. */
public final class Worker {
  private static final int SESSION_MILLIS = 4000;
  private static final int STEPS = 6;

  private Worker() {}

  public static void main(String[] args) throws Exception {
    try (CuratorFramework zk =
        CuratorFrameworkFactory.newClient("zookeeper:2181", SESSION_MILLIS, SESSION_MILLIS, new RetryNTimes(3, 500))) {
      zk.start();
      switch (args[0]) {
        case "mutex" -> mutex(zk, true);
        case "mutex-ignores-timeout" -> mutex(zk, false);
        case "latch" -> latch(zk, true);
        case "latch-asked-once" -> latch(zk, false);
        case "selector" -> selector(zk);
        default -> throw new IllegalArgumentException(args[0]);
      }
    }
  }

  private static void mutex(CuratorFramework zk, boolean waits) throws Exception {
    InterProcessMutex mutex = new InterProcessMutex(zk, "/locks/report");
    if (waits) {
      mutex.acquire();
    } else {
      mutex.acquire(100, TimeUnit.MILLISECONDS);
    }
    System.out.println("lock: acquired report");
    try {
      Thread.sleep(1000);
    } finally {
      System.out.println("lock: release report");
      mutex.release();
    }
  }

  private static void latch(CuratorFramework zk, boolean asksAgain) throws Exception {
    try (LeaderLatch latch = new LeaderLatch(zk, "/leader")) {
      latch.start();
      latch.await();
      for (int i = 0; i < STEPS && (latch.hasLeadership() || !asksAgain); i++) {
        publish();
        Thread.sleep(1000);
      }
    }
  }

  private static void selector(CuratorFramework zk) throws Exception {
    CountDownLatch done = new CountDownLatch(1);
    LeaderSelectorListenerAdapter interruptedOnSuspended = new LeaderSelectorListenerAdapter() {
      @Override
      public void takeLeadership(CuratorFramework client) throws Exception {
        try {
          for (int i = 0; i < STEPS; i++) {
            publish();
            Thread.sleep(1000);
          }
        } finally {
          done.countDown();
        }
      }
    };
    try (LeaderSelector selector = new LeaderSelector(zk, "/leader", interruptedOnSuspended)) {
      selector.start();
      done.await(1, TimeUnit.MINUTES);
    }
  }

  private static void publish() throws IOException {
    try (Socket socket = new Socket("reports", 80)) {
      socket.getOutputStream().write("PUT /latest HTTP/1.0\r\nContent-Length: 1\r\n\r\nx".getBytes(US_ASCII)); // each step
      socket.getInputStream().readAllBytes();
    }
  }
}
