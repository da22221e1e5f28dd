import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

/**
 * ZooKeeper's own client as a witness. Each input line is a command:
 *
 *   write HOST   creates znodes through that server from now on; prints "ack NAME SENT ACKNOWLEDGED" (epoch ms) for each
 *   load HOST    updates a znode through that server, up to 50 times a second; prints "slow ACKNOWLEDGED MS" from 10 ms on
 *   idle HOSTS N keeps N sessions open, which move between the servers of that connect string
 *   burst HOST N sends N updates at once, and prints "burst" when all have been answered
 *   read HOST N  prints "read N NAMES CONFIG": the znodes that the server has after a sync, and its membership
 *   try HOST N PORT  writes once in a new session on that port, and prints "try N true" or "try N false"
 *   set NAME VALUE ...  sets system properties, and makes the writers reconnect
 *
 * The other commands use the port in the system property witness.port. Port 2281 uses TLS. With a JAAS file, the client
 * logs in and restricts its new znodes to itself.
 */
public class Witness {
    static final String ROOT = System.getProperty("witness.root", "/witness");
    static final int PAUSE_MS = 600;
    static final int SECURE_PORT = 2281;
    static volatile int settingsVersion;

    public static void main(String[] args) throws Exception {
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        System.out.println("ready");
        for (String line; (line = commands.readLine()) != null; ) {
            String[] words = line.split(" ");
            new Thread(() -> {
                if (words[0].equals("write")) write(words[1]);
                else if (words[0].equals("set")) set(words);
                else if (words[0].equals("load")) load(words[1]);
                else if (words[0].equals("idle")) idle(words[1], Integer.parseInt(words[2]));
                else if (words[0].equals("burst")) burst(words[1], Integer.parseInt(words[2]));
                else if (words[0].equals("try")) System.out.println("try " + words[2] + " " + canUse(words[1], Integer.parseInt(words[3])));
                else read(words[1], words[2]);
            }).start();
        }
    }

    static void set(String[] words) {
        for (int i = 1; i < words.length; i += 2) System.setProperty(words[i], words[i + 1]);
        settingsVersion++;
    }

    static boolean logsIn() {
        return System.getProperty("java.security.auth.login.config") != null;
    }

    static ZooKeeper connect(String host) throws Exception {
        return connect(host, Integer.getInteger("witness.port"));
    }

    static ZooKeeper connect(String host, int port) throws Exception {
        CountDownLatch connected = new CountDownLatch(1);
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, String.valueOf(logsIn()));
        if (port == SECURE_PORT) {
            config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
            config.setProperty(ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
        }
        ZooKeeper zk = new ZooKeeper(host + ":" + port, 10000, event -> {
            if (event.getState() == KeeperState.SyncConnected) connected.countDown();
        }, config);
        if (connected.await(10, TimeUnit.SECONDS)) return zk;
        zk.close();
        throw new KeeperException.ConnectionLossException();
    }

    static boolean canUse(String host, int port) {
        try (ZooKeeper zk = connect(host, port)) {
            zk.create("/try-", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
            return true;
        } catch (Exception e) {
            return false;
        }
    }

    static void write(String host) {
        for (int count = 0; ; ) {
            int version = settingsVersion;
            try (ZooKeeper zk = connect(host)) {
                if (zk.exists(ROOT, false) == null) zk.create(ROOT, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                for (; version == settingsVersion; Thread.sleep(PAUSE_MS)) {
                    String name = host + "-" + count++;
                    long sent = System.currentTimeMillis();
                    zk.create(ROOT + "/" + name, null, logsIn() ? Ids.CREATOR_ALL_ACL : Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                    System.out.println("ack " + name + " " + sent + " " + System.currentTimeMillis());
                }
            } catch (Exception e) {
                // The outcome of this write is unknown, so its name is not used again.
            }
        }
    }

    static void load(String host) {
        for (;;) {
            try (ZooKeeper zk = connect(host)) {
                for (;; Thread.sleep(20)) {
                    long sent = System.currentTimeMillis();
                    zk.setData(ROOT, new byte[100], -1);
                    long now = System.currentTimeMillis();
                    if (now - sent >= 10) System.out.println("slow " + now + " " + (now - sent));
                }
            } catch (Exception e) {
                // The server does not serve.
            }
        }
    }

    static void idle(String hosts, int count) {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "false");
        try {
            for (int i = 0; i < count; i++) new ZooKeeper(hosts, 40000, event -> {}, config);
        } catch (Exception e) {
            e.printStackTrace();
        }
    }

    static void burst(String host, int count) {
        try (ZooKeeper zk = connect(host)) {
            CountDownLatch answered = new CountDownLatch(count);
            for (int i = 0; i < count; i++) zk.setData(ROOT, null, -1, (rc, path, context, stat) -> answered.countDown(), null);
            answered.await();
            System.out.println("burst");
        } catch (Exception e) {
            e.printStackTrace();
        }
    }

    static void read(String host, String request) {
        for (;;) {
            try (ZooKeeper zk = connect(host)) {
                zk.sync(ROOT, (rc, path, context) -> {}, null);
                String names = zk.exists(ROOT, false) == null ? "" : String.join(",", zk.getChildren(ROOT, false));
                String config = zk.exists("/zookeeper/config", false) == null ? "" : new String(zk.getConfig(false, null));
                System.out.println("read " + request + " " + names + " " + config.replace('\n', ','));
                return;
            } catch (Exception e) {
                // The server does not serve yet.
            }
        }
    }
}
