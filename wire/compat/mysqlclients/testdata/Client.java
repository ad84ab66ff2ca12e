import java.sql.*;

/** Runs typical JDBC calls against a MySQL server, and prints the results. */
public class Client {
  static void show(String title, Object... things) {
    StringBuilder b = new StringBuilder(title + ":");
    for (Object t : things) b.append(' ').append(t);
    System.out.println(b);
  }

  static void rows(String title, ResultSet r) throws SQLException {
    rows(title, r, r.getMetaData().getColumnCount());
  }

  static void rows(String title, ResultSet r, int columns) throws SQLException {
    ResultSetMetaData m = r.getMetaData();
    for (int i = 1; i <= columns; i++)
      show(title + " column", m.getColumnLabel(i), m.getColumnTypeName(i), m.getColumnClassName(i), m.getPrecision(i), m.getScale(i), m.isNullable(i), m.isAutoIncrement(i));
    while (r.next()) {
      StringBuilder b = new StringBuilder();
      for (int i = 1; i <= columns; i++) b.append(r.getString(i)).append('|');
      show(title, b);
    }
  }

  static void failing(String title, Statement s, String text) {
    try {
      s.execute(text);
      show(title, "no error");
    } catch (SQLException e) {
      show(title, e.getClass().getSimpleName(), e.getErrorCode(), e.getSQLState(), e.getMessage());
    }
  }

  public static void main(String[] args) throws Exception {
    String url = "jdbc:mysql://127.0.0.1:" + args[0] + "/?useSSL=false&characterEncoding=UTF-8&serverTimezone=UTC&allowMultiQueries=true";
    for (String prepare : new String[] {"false", "true"}) {
      try (Connection c = DriverManager.getConnection(url + "&useCursorFetch=" + prepare + "&useServerPrepStmts=" + prepare, "root", "")) {
        Statement s = c.createStatement();
        s.execute("DROP DATABASE IF EXISTS java");
        s.execute("CREATE DATABASE java CHARACTER SET utf8");
        c.setCatalog("java");
        s = c.createStatement(); // a statement created before setCatalog would run with no default database
        s.execute("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) NOT NULL, amount DECIMAL(8,2), ratio DOUBLE, born DATE, at DATETIME, flag BIT(1), text TEXT, big BIGINT UNSIGNED, UNIQUE KEY (name))");
        PreparedStatement p = c.prepareStatement("INSERT INTO t (name, amount, ratio, born, at, flag, text, big) VALUES (?, ?, ?, ?, ?, ?, ?, ?)", Statement.RETURN_GENERATED_KEYS);
        for (int i = 0; i < 3; i++) {
          p.setString(1, "Zo\u00eb" + i);
          p.setBigDecimal(2, new java.math.BigDecimal("12.50"));
          p.setDouble(3, 0.1 * i);
          p.setDate(4, Date.valueOf("2001-02-03"));
          p.setTimestamp(5, Timestamp.valueOf("2001-02-03 04:05:06"));
          p.setBoolean(6, i == 1);
          p.setNull(7, Types.VARCHAR);
          p.setLong(8, 5);
          p.addBatch();
        }
        show("batch", java.util.Arrays.toString(p.executeBatch()));
        ResultSet keys = p.getGeneratedKeys();
        while (keys.next()) show("key", keys.getLong(1));
        PreparedStatement q = c.prepareStatement("SELECT * FROM t WHERE id > ? ORDER BY id");
        q.setFetchSize(1);
        q.setInt(1, 1);
        rows("prepared", q.executeQuery());
        q = c.prepareStatement("SELECT 1 + 1, NULL, id = 2, -id, LENGTH(name), big FROM t");
        q.setFetchSize(1); // a cursor stores the rows in a temporary table, which changes the column types
        rows("kept apart", q.executeQuery());
        failing("duplicate", s, "INSERT INTO t (name) VALUES ('Zo\u00eb1')");
        failing("syntax", s, "SELEC 1");
        c.setAutoCommit(false);
        s.executeUpdate("DELETE FROM t");
        c.rollback();
        c.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        rows("kept", s.executeQuery("SELECT COUNT(*) FROM t"));
        c.commit();
        DatabaseMetaData m = c.getMetaData();
        rows("tables", m.getTables("java", null, "%", new String[] {"TABLE"}));
        rows("columns", m.getColumns("java", null, "t", "%"));
        rows("primary", m.getPrimaryKeys("java", null, "t"));
        rows("indexes", m.getIndexInfo("java", null, "t", false, true), 10); // CARDINALITY is an estimate
        s.execute("SELECT 1; SELECT 2");
        show("more", s.getMoreResults());
        show("valid", c.isValid(5));
        s.execute("DROP DATABASE java");
      }
    }
  }
}
