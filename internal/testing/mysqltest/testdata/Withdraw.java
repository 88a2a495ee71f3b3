import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/** Withdraws in a transaction. The arguments are "bug" or "twin", and whether the server prepares the statements. */
public final class Withdraw {
    private Withdraw() {}

    public static void main(String[] args) throws SQLException {
        String lock = args[0].equals("bug") ? "" : " FOR UPDATE";
        try (Connection db = DriverManager.getConnection("jdbc:mysql://db.internal/shop?useServerPrepStmts=" + args[1], "me", "secret");
                PreparedStatement read = db.prepareStatement("SELECT balance FROM accounts WHERE id = ?" + lock);
                PreparedStatement write = db.prepareStatement("UPDATE accounts SET balance = ? WHERE id = 1")) {
            db.setAutoCommit(false);
            read.setInt(1, 1);
            try (ResultSet row = read.executeQuery()) {
                row.next();
                write.setInt(1, row.getInt(1) - 10);
            }
            write.executeUpdate(); // the write
            db.commit();
        }
    }
}
