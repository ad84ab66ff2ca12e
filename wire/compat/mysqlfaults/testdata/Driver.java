import java.io.*;
import java.sql.*;
import java.util.*;

// Uses Connector/J to execute the calls described in drivers_test.go. The pool validates and resets as HikariCP does.
public class Driver {
    static final Map<String, Connection> pool = new HashMap<>();
    static String settings;
    static Connection c;

    static void take(String host) throws SQLException {
        c = pool.get(host);
        if (c == null || !c.isValid(600)) {
            if (c != null) pool.remove(host).abort(Runnable::run);
            c = DriverManager.getConnection("jdbc:mysql://" + host + "/?useSSL=false&serverTimezone=UTC&allowLoadLocalInfile=true&allowMultiQueries=true&" + settings, "root", "");
            pool.put(host, c);
        }
        c.setAutoCommit(true);
    }

    static void call(String[] words) throws SQLException {
        switch (words[0]) {
            case "take" -> take(words[1]);
            case "use" -> c.setCatalog(words[1]);
            case "begin" -> c.setAutoCommit(false);
            case "commit" -> c.commit();
            case "rollback" -> c.rollback();
            case "ping" -> c.isValid(600);
            case "text" -> {
                try (Statement s = c.createStatement()) {
                    s.execute(words[1]);
                }
            }
            case "execute" -> {
                try (PreparedStatement s = c.prepareStatement(words[1])) {
                    for (int i = 2; i < words.length; i++) s.setInt(i - 1, Integer.parseInt(words[i]));
                    s.execute();
                }
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
    }

    public static void main(String[] args) throws IOException {
        settings = args[0];
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            try {
                call(line.split("\t"));
                System.out.println("ok");
            } catch (SQLException e) {
                System.out.println(e.getErrorCode() + " " + String.valueOf(e.getMessage()).replace('\n', ' '));
            }
        }
    }
}
