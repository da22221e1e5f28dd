import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.QuorumPeer;

/**
 * Loads data directories as a release's server does at its start, in one JVM and without the network. It reads lines from
 * stdin, and prints a JSON line for each:
 *
 *   standalone<tab>DATADIR<tab>LOGDIR<tab>k=v,k=v   ZooKeeperServer.startdata, which changes the directories
 *   quorum<tab>DATADIR<tab>LOGDIR<tab>k=v,k=v       QuorumPeer.loadDataBase: the data, then the epoch files
 *
 * If logging is enabled, the server's log precedes that line. `applied` has the replayed zxids in order, as far as the
 * server remembers them.
 */
public class DoctorOracle {
    /** Replaces the exit of the process. Its text is what the server logs before it exits. */
    private static class Exit extends RuntimeException {
        @Override
        public String toString() {
            return "Severe unrecoverable error, exiting";
        }
    }

    /** Makes the server throw instead of exiting, which is possible from 3.6 on. */
    private static void catchExit() throws Exception {
        Consumer<Integer> procedure = code -> {
            throw new Exit();
        };
        try {
            Class.forName("org.apache.zookeeper.util.ServiceUtils")
                .getMethod("setSystemExitProcedure", Consumer.class)
                .invoke(null, procedure);
        } catch (ClassNotFoundException e) {
            // This release has no ServiceUtils.
        }
    }

    public static void main(String[] args) throws Exception {
        catchExit();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] fields = line.split("\t", -1);
            List<String> set = new ArrayList<String>();
            for (String property : fields[3].isEmpty() ? new String[0] : fields[3].split(",")) {
                int at = property.indexOf('=');
                System.setProperty(property.substring(0, at), property.substring(at + 1));
                set.add(property.substring(0, at));
            }
            set("setDigestEnabled", "zookeeper.digest.enabled");
            set("setCloseSessionTxnEnabled", "zookeeper.closeSessionTxn.enabled");
            set("setSerializeLastProcessedZxidEnabled", "zookeeper.serializeLastProcessedZxid.enabled");
            ZKDatabase database = null;
            Throwable problem = null;
            try {
                FileTxnSnapLog files = new FileTxnSnapLog(new File(fields[2]), new File(fields[1]));
                database = fields[0].equals("quorum") ? member(files) : standalone(files);
            } catch (Throwable t) {
                problem = t;
            }
            String message = problem == null ? "" : String.valueOf(problem).replaceAll("[\\\\\"\\p{Cntrl}]", " ");
            DataTree tree = database == null ? null : database.getDataTree();
            String zxid = tree == null ? "null" : "\"0x" + Long.toHexString(tree.lastProcessedZxid) + "\"";
            System.out.println("{\"serves\":" + (problem == null) + ",\"lastZxid\":" + zxid + ",\"nodes\":"
                + (tree == null ? "null" : String.valueOf(tree.getNodeCount())) + ",\"digest\":" + digestOf(tree)
                + ",\"applied\":[" + (database == null ? "" : applied(database)) + "],\"message\":\"" + message + "\"}");
            if (database != null) database.close();
            for (String name : set) System.clearProperty(name);
        }
        System.out.flush();
        System.exit(0);
    }

    static ZKDatabase standalone(FileTxnSnapLog files) throws Exception {
        ZooKeeperServer server = new ZooKeeperServer();
        server.setTxnLogFactory(files);
        server.startdata();
        return server.getZKDatabase();
    }

    static ZKDatabase member(FileTxnSnapLog files) throws Exception {
        Constructor<QuorumPeer> constructor = QuorumPeer.class.getDeclaredConstructor();
        constructor.setAccessible(true);
        QuorumPeer peer = constructor.newInstance();
        ZKDatabase database = new ZKDatabase(files);
        peer.setTxnFactory(files);
        peer.setZKDatabase(database);
        Method load = QuorumPeer.class.getDeclaredMethod("loadDataBase");
        load.setAccessible(true);
        try {
            load.invoke(peer);
        } catch (InvocationTargetException e) {
            Throwable cause = e.getCause();
            throw (Exception) (cause.getCause() == null ? cause : cause.getCause());
        }
        return database;
    }

    /** Lists the zxids of the proposals that ZKDatabase keeps for learners. */
    static String applied(ZKDatabase database) throws Exception {
        StringBuilder zxids = new StringBuilder();
        for (Object proposal : (Collection<?>) database.getCommittedLog()) {
            Object packet = null;
            try {
                packet = proposal.getClass().getMethod("getQuorumPacket").invoke(proposal);
            } catch (NoSuchMethodException e) {
                packet = proposal.getClass().getField("packet").get(proposal);
            }
            Object zxid = packet.getClass().getMethod("getZxid").invoke(packet);
            zxids.append(zxids.length() == 0 ? "" : ",").append("\"0x").append(Long.toHexString((Long) zxid)).append("\"");
        }
        return zxids.toString();
    }

    /** The server reads the property only once, so its setter is called for each line. */
    static void set(String method, String property) {
        try {
            boolean on = !"false".equals(System.getProperty(property));
            ZooKeeperServer.class.getMethod(method, boolean.class).invoke(null, on);
        } catch (ReflectiveOperationException e) {
            // This release has no such setting.
        }
    }

    static String digestOf(DataTree tree) {
        try {
            if (tree == null) return "null";
            return "\"0x" + Long.toHexString((Long) DataTree.class.getMethod("getTreeDigest").invoke(tree)) + "\"";
        } catch (ReflectiveOperationException e) {
            return "null";
        }
    }
}
