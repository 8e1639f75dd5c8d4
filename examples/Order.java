// Places an order exactly once with MariaDB Connector/J, even if a node fails.
// The argument is the order's ID. docs/applications/connecting.md creates the database.
import java.sql.*;
import java.util.List;

class Order {
    public static void main(String[] args) throws Exception {
        var nodes = List.of("127.0.0.1:3307", "127.0.0.1:3308", "127.0.0.1:3309");
        var retry = List.of(1105, 1205, 1213, 1290);
        for (int attempt = 0; ; attempt++) {
            var url = "jdbc:mariadb://" + nodes.get(attempt % nodes.size())
                + "/shop?connectTimeout=2000&socketTimeout=15000";
            try (var db = DriverManager.getConnection(url, "app", "s3cret")) {
                db.setAutoCommit(false);
                var insert = db.prepareStatement("INSERT INTO orders VALUES(?)");
                insert.setString(1, args[0]);
                insert.execute();
                db.createStatement().execute("UPDATE stock SET n=n-1");
                db.commit();
                return;
            } catch (SQLException e) {
                if (e.getErrorCode() == 1062) return;
                boolean lost = e.getSQLState().startsWith("08");
                if (!(lost || retry.contains(e.getErrorCode())) || attempt == 9) throw e;
                Thread.sleep(100 * attempt);
            }
        }
    }
}
