import java.sql.*;

public class Transfer {
    static void add(Connection c, int id, int amount, String alias) throws SQLException {
        try (PreparedStatement s = c.prepareStatement("UPDATE account " + alias + " SET balance = balance + ? WHERE id = " + id)) {
            s.setInt(1, amount);
            s.executeUpdate();
        }
    }

    public static void main(String[] args) throws Exception {
        Connection c = DriverManager.getConnection("jdbc:mysql://127.0.0.1:" + args[1] + "/" + args[2] + "?useSSL=false&serverTimezone=UTC&" + args[0], "root", "");
        c.setAutoCommit(false);
        add(c, 1, -30, "debit");
        System.out.println("ready");
        System.in.read();
        c.isValid(60); // as a connection pool would
        try (Statement s = c.createStatement()) {
            s.execute("SELECT 1");
        } catch (SQLException dropped) {
        }
        try {
            add(c, 2, 30, "credit");
            c.commit();
            System.out.println("committed");
        } catch (SQLException e) {
            System.out.println(e.getErrorCode());
        }
    }
}
