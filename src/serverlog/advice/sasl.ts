import { type Advice, refine } from './advice.ts'

const LOGIN_ADVICE = refine('diagnose.sasl', [
  {
    variant: 'fips-mode',
    when: /because FIPS mode is enabled|FIPS mode may/,
    phrase: 'does not allow DIGEST-MD5 logins, because fips-mode is on',
    remedy: 'Set fips-mode=false in zoo.cfg (-Dzookeeper.fips-mode=false on a client), or use Kerberos.',
  },
  {
    variant: 'kdc-unreachable',
    // If the UDP port of the KDC is closed, the exception has no message.
    when: /LoginException(?:$|: .*(?:Connection refused|timed out|No route to host|[Uu]nreachable|Cannot locate KDC|Name or service not known|name resolution))/m,
    phrase: 'could not reach the Kerberos KDC to log in',
    remedy:
      'Check that the KDC in krb5.conf is running, and that the server can resolve its name and reach its port (default: 88, UDP and TCP).',
  },
  {
    variant: 'jaas-file',
    // Java reports a file that it may not read as missing, and the server reports both as a missing section.
    when: /No JAAS configuration section named '(?!Client')\w+' was found|JAAS configuration section '\w+' could not be found/,
    phrase: 'could not load its section of the JAAS file',
    remedy:
      "Check that the file exists, that the server's user can read it, and that it has the section in the log, without a syntax error.",
  },
  {
    variant: 'without-login',
    when: /does not match with any of the expected authentication scheme|server requires client SASL/,
    phrase: 'closed sessions that had no login, as configured',
    remedy:
      'Monitors and zkops cause this whenever they run without a login. If an application is refused, give it a JAAS section "Client".',
  },
  {
    variant: 'ticket-refresh',
    when: /TGT cannot be renewed|xiting refresh thread|refresh thread exit/,
    phrase: 'stopped renewing its Kerberos ticket, so its logins fail once the ticket expires',
    remedy:
      'Log in with a keytab (useKeyTab=true, useTicketCache=false), check the clock and the KDC, and run zkops roll restart.',
  },
])

/** A port probe gives the same warning, so it counts only if it repeats. */
const FLOOD_ADVICE = refine('diagnose.log-flood', [
  {
    variant: 'learner-login',
    code: 'diagnose.sasl',
    when: /despite SASL authentication failure/,
    phrase: 'repeatedly accepted connections to its quorum or election port whose SASL login failed',
    remedy:
      'Read the log of the member at the address in the warning, which has the reason. With Kerberos, check quorum.auth.kerberos.servicePrincipal. Port probes cause the same warning.',
  },
])

export const SASL_ADVICE: readonly Advice[] = [...LOGIN_ADVICE, ...FLOOD_ADVICE]
