import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import org.apache.zookeeper.server.persistence.TxnLogToolkit;

/**
 * Runs TxnLogToolkit on many logs in one JVM. It reads lines LOG<tab>OUTPUT, and writes the dump of each log to OUTPUT.
 */
public class ToolkitOracle {
    public static void main(String[] args) throws Exception {
        // Loading the class logs to stdout, so it must happen before stdout is redirected.
        Class.forName("org.apache.zookeeper.server.ZooKeeperServer");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] files = line.split("\t");
            PrintStream before = System.out;
            try (PrintStream output = new PrintStream(new FileOutputStream(files[1]), false, "UTF-8")) {
                System.setOut(output);
                try (TxnLogToolkit tool = new TxnLogToolkit(false, false, files[0], true)) {
                    tool.dump(null);
                } catch (Exception e) {
                    // The tool fails on records that it does not understand. Its output up to there is the result.
                }
            } finally {
                System.setOut(before);
            }
        }
    }
}
