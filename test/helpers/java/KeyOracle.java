import java.io.*;
import java.util.*;
import java.util.jar.*;

/**
 * Prints every string constant of ZooKeeper's classes on the class path, or in the given jars, one per line:
 *
 *   java -cp JARS KeyOracle.java [JAR...]
 */
public class KeyOracle {
    public static void main(String[] args) throws Exception {
        Set<String> texts = new TreeSet<>();
        for (String part : args.length > 0 ? args : System.getProperty("java.class.path").split(":")) {
            if (!part.matches(".*/zookeeper[^/]*\\.jar")) continue;
            try (JarFile jar = new JarFile(part)) {
                for (JarEntry entry : Collections.list(jar.entries())) {
                    if (entry.getName().endsWith(".class")) read(new DataInputStream(new BufferedInputStream(jar.getInputStream(entry))), texts);
                }
            }
        }
        for (String text : texts) if (text.matches("[ -~]+")) System.out.println(text);
        System.exit(0);
    }

    /** Reads the constant pool; see section 4.4 of the JVM specification. */
    static void read(DataInputStream in, Set<String> texts) throws IOException {
        in.readInt();
        in.readInt();
        int count = in.readUnsignedShort();
        for (int i = 1; i < count; i++) {
            int tag = in.readUnsignedByte();
            if (tag == 1) texts.add(in.readUTF());
            else if (tag == 5 || tag == 6) { in.readLong(); i++; }
            else if (tag == 7 || tag == 8 || tag == 16 || tag == 19 || tag == 20) in.readUnsignedShort();
            else if (tag == 15) { in.readUnsignedByte(); in.readUnsignedShort(); }
            else in.readInt();
        }
        in.close();
    }
}
