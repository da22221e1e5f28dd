import java.util.Map;
import javax.security.auth.Subject;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.spi.LoginModule;

/** A mock of a slow Kerberos login. A server logs in before it opens each of its client ports. */
public class SlowLogin implements LoginModule {
    public void initialize(Subject subject, CallbackHandler handler, Map<String, ?> state, Map<String, ?> options) {}

    public boolean login() {
        try {
            Thread.sleep(1000);
            return true;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public boolean commit() {
        return true;
    }

    public boolean abort() {
        return true;
    }

    public boolean logout() {
        return true;
    }
}
