package planted;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** Prints what a subprocess has converted, or else a value from each source of randomness. */
public final class Machine {
    private Machine() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        if (args[0].equals("convert")) {
            convert();
        } else {
            System.out.println(new Random().nextLong() + " " + Math.random() + " " + ThreadLocalRandom.current().nextLong()
                + " " + new SplittableRandom().nextLong() + " " + UUID.randomUUID() + " " + System.nanoTime());
        }
    }

    private static void convert() throws IOException, InterruptedException {
        Process converter = new ProcessBuilder("tr", "a-z", "A-Z").start();
        try (OutputStream input = converter.getOutputStream()) {
            input.write("abc\n".getBytes());
        }
        converter.getInputStream().transferTo(System.out);
        System.exit(converter.waitFor());
    }
}
