import type { FindingCatalogue } from '../support/finding.ts'
import { RULES } from './rules/index.ts'

/** Findings from loading the files and from the additional checks of lint. */
export const OTHER_FINDINGS = {
  'config.read-beside': {
    summary: 'A file next to the configuration was read instead of one that is missing on this machine.',
    cause: 'The configuration belongs to another machine and is in a directory such as config generate creates.',
    evidence: 'Both paths.',
    remedy: 'None.',
    source: 'zkops config lint',
  },
  'config.newer-release': {
    summary: 'A release that zkops does not know was treated as the newest known one.',
    cause:
      'The release is newer than this version of zkops. Its settings and behavior may differ, and its vulnerabilities are unknown.',
    evidence: 'The release, and the release or release line whose rules were applied.',
    remedy: 'Use a version of zkops that supports this release before you change files or settings.',
    source: 'zkops help configurations',
  },
  'config.release-inferred': {
    summary: 'The release is unknown, so the rules of an assumed release line were applied.',
    cause:
      'No release was specified or reported. The default applies, unless the file has a key of a newer release line.',
    evidence: 'That key, if there is one.',
    remedy: 'Pass the release of the servers with --zookeeper.',
    source: 'zkops config lint',
  },
  'config.patch-release': {
    summary: 'Only the later releases of this release line read the key.',
    cause: 'The file was checked for a release line, and the key was added in one of its patch releases.',
    evidence: 'The key, and the releases that ignore it.',
    remedy: 'Pass the exact release of the servers with --zookeeper.',
    source: 'zkops config lint',
  },
  'config.not-checked': {
    summary: 'A file that the configuration refers to was not checked.',
    cause: 'The myid file, dynamic configuration file or data cannot be read on this machine.',
    evidence: 'The path and the reason.',
    remedy: 'Run lint with --check-files on the server, or put a copy of the file next to the configuration.',
    source: 'zkops config lint',
  },
  'config.generated': {
    summary: 'The platform rewrites this file, so an edit on the member does not last.',
    cause: 'A start script builds the file from environment variables or a resource, or the file is a mount.',
    evidence: "The file's path and mount, and the start scripts of the image.",
    remedy:
      'Change the settings where the platform takes them from, and apply them with "zkops roll restart". A new environment needs new containers (zkops help roll).',
    source: 'zkops help roll',
  },
  'config.not-enabled': {
    summary: 'A member does not start at boot.',
    cause: 'Its systemd unit is not enabled, or is enabled only until the next boot, and no other unit requires it.',
    evidence: 'The name of the unit.',
    remedy: 'Enable the unit.',
    source: 'systemctl show, if the files are read from the members',
  },
  'config.ephemeral-volume': {
    summary: 'Data or transaction logs are on a volume that ends with the container or pod.',
    cause: 'The directory is on an emptyDir of Kubernetes, or on an anonymous volume of Docker or Podman.',
    evidence: 'The directory and the path of its volume.',
    remedy: 'Take a backup. The directory needs a persistent volume claim or a named volume.',
    source: 'the mounts of the server process, if the files are read from the members',
  },
  'config.separate-ensembles': {
    summary: 'The files were checked as several ensembles.',
    cause: 'Their server lists have no host in common, as with staging and production.',
    evidence: 'The files of each ensemble.',
    remedy: 'If they are one ensemble, use the same host names in every server list.',
    source: 'zkops config lint',
  },
  'config.dynamic-file': {
    summary: 'The file is a dynamic configuration file, so only its membership was checked.',
    cause: 'The file contains only server, group and weight entries.',
    evidence: 'The file.',
    remedy: 'To check all settings, lint the zoo.cfg whose dynamicConfigFile names this file.',
    source: 'zkops config lint',
  },
  'config.invalid-suppression': {
    summary: 'A suppression comment names no known finding code.',
    cause: 'The code is missing or misspelled, or the reason is not separated from it by "--".',
    evidence: 'The line of the comment.',
    remedy: 'Write the comment as: # zkops-ignore: CODE, CODE -- reason',
    source: 'zkops config lint',
  },
  'config.heap-too-small': {
    summary: 'The heap is too small for the data.',
    cause: 'The tree in dataDir needs most or all of the configured heap. This is checked with --check-files.',
    evidence: 'The heap size and the estimated memory of the tree.',
    remedy: 'Increase -Xmx to twice the size of the tree, or delete znodes.',
    source: 'zkops config lint',
  },
  'config.live-differs': {
    summary: 'The running configuration of a member differs from its files.',
    cause: 'The file was changed without a restart, or reconfig has changed the membership.',
    evidence: 'The key, the running value and the value in the file.',
    remedy:
      'If the file is correct, apply it with zkops roll restart. Otherwise correct the file, because the next start uses it.',
    source: 'four-letter command conf; /zookeeper/config',
  },
  'config.live-not-seen': {
    summary: 'A file could not be compared with a running member.',
    cause: 'The member does not respond, does not report its settings, or cannot be identified.',
    evidence: 'The member, or the setting that would show more.',
    remedy: 'Start the member, put its myid next to the file, or add conf to 4lw.commands.whitelist.',
    source: '4lw.commands.whitelist',
  },
  'config.directory': {
    summary: 'A data directory cannot be used.',
    cause:
      'The path does not exist (a server creates it unless datadir.autocreate=false), is not a directory, has the wrong owner, or is on a full disk.',
    evidence: "The directory, its version-2 and the files that a start opens, checked for the server's user.",
    remedy: 'Create the directory, owned by the service user.',
    source: 'FileTxnSnapLog, "Unable to create data directory"',
  },
  'config.server-user': {
    summary: 'Permissions were checked for this user.',
    cause: 'The result must not depend on who runs zkops.',
    evidence: "The uid of the server's process, systemd unit or dataDir.",
    remedy: 'If the server runs as another user, pass it with --user.',
    source: 'zkops config lint --check-files',
  },
  'config.world-readable': {
    summary: 'A file that contains a secret is world-readable.',
    cause: 'A file with a password or private key has default permissions.',
    evidence: 'The file; never its content.',
    remedy: 'Run chmod 600 on the file, and make the service user its owner.',
    source: "Administrator's Guide",
  },
  'config.data-readable': {
    summary: 'The snapshots or transaction logs are world-readable.',
    cause:
      'The server creates its files with the default umask. They contain every value, and ACLs do not apply to them.',
    evidence: 'The directory.',
    remedy: "Make the server's user the owner of version-2, and run chmod o-rwx on it.",
    source: 'FileTxnSnapLog',
  },
  'config.store-missing': {
    summary: 'A key or trust store cannot be opened.',
    cause: 'The path is wrong, or permission is denied.',
    evidence: 'The path.',
    remedy: 'Install the store at that path, or correct the path. TLS connections fail without it.',
    source: 'X509Util',
  },
  'config.store-password': {
    summary: 'The password of a key or trust store is incorrect.',
    cause: 'The password or the store is the wrong one, or the password has trailing whitespace.',
    evidence: 'The store; never the password.',
    remedy: 'Correct the password.',
    source: 'FileKeyStoreLoader',
  },
  'config.store-unreadable': {
    summary: 'A server cannot use a key or trust store.',
    cause: 'The file is corrupt, or has the wrong type, key format or key usage.',
    evidence: 'The part that could not be read.',
    remedy: 'Recreate the store.',
    source: 'FileKeyStoreLoader',
  },
  'config.store-not-checked': {
    summary: 'A key or trust store cannot be inspected without Java.',
    cause:
      'zkops cannot read the file, or does not support its type (BCFKS), its encryption or a constraint in its chain.',
    evidence: 'The store.',
    remedy: 'Inspect the store with keytool -list -v.',
    source: 'zkops config lint',
  },
  'config.store-no-key': {
    summary: 'A key store contains no private key for its certificate.',
    cause: 'The trust store was configured as the key store, or only the certificate was imported.',
    evidence: 'The store.',
    remedy: 'Import the private key and its certificate chain into the store.',
    source: 'X509Util',
  },
  'config.certificate-expired': {
    summary: 'A certificate is outside its validity period.',
    cause: 'The certificate has expired or is not yet valid.',
    evidence: 'Subject and dates.',
    remedy: 'Renew the certificate. With sslQuorumReloadCertFiles or client.certReload, no restart is needed.',
    source: 'RFC 5280',
  },
  'config.certificate-expires': {
    summary: 'A certificate expires within 30 days.',
    cause: 'The certificate has not been renewed yet.',
    evidence: 'Subject and dates.',
    remedy: 'Renew the certificate.',
    source: 'RFC 5280',
  },
  'config.certificate-untrusted': {
    summary: 'The other members would reject the certificate chain of a member.',
    cause:
      'A trust store lacks the CA certificate, an intermediate certificate is missing or outdated, or the chain breaks a constraint of a CA.',
    evidence: 'The key store and the trust store.',
    remedy: 'Store the certificate with its current issuers, and add the CA certificate to every trust store.',
    source: 'PKIXValidator',
  },
  'config.certificate-host': {
    summary: 'The certificate of a member does not match its host name.',
    cause: 'The names in the certificate do not include the host of the server entry, which the other members verify.',
    evidence: 'The host and the names.',
    remedy: 'Issue a certificate for that host name.',
    source: 'ZKTrustManager',
  },
  'config.unresolvable': {
    summary: 'The host of a server entry does not resolve on this machine.',
    cause: 'The name is misspelled, or resolves only on other machines.',
    evidence: 'The resolver error.',
    remedy: 'Correct the name or the resolver. A member that cannot resolve the others cannot join them.',
    source: 'QuorumPeer.QuorumServer',
  },
  'config.resolves-to-loopback': {
    summary: 'The host of a server entry resolves to a loopback address.',
    cause:
      'Some installers add such an entry to /etc/hosts (127.0.1.1). The member then listens on an address that other machines cannot reach.',
    evidence: 'The name and the address.',
    remedy: 'Remove the entry from /etc/hosts, or set quorumListenOnAllIPs=true.',
    source: 'QuorumCnxManager.Listener',
  },
  'config.same-address': {
    summary: 'Two servers have the same address and port.',
    cause: 'Two names resolve to the same machine, or an entry was copied.',
    evidence: 'Both ids.',
    remedy: 'Correct one of the server entries.',
    source: 'QuorumCnxManager',
  },
  'config.not-secured': {
    summary: 'Clients or servers connect without TLS or without authentication.',
    cause: 'Both are off by default. This note never changes the exit code, even with --fail-on info.',
    evidence: 'The key that enables the feature.',
    remedy: 'Unless the network is trusted, follow: zkops help secure-an-ensemble',
    source: "Administrator's Guide: Encryption, Authentication, Authorization Options",
  },
} satisfies FindingCatalogue

/** All findings about configuration files. */
export const CONFIG_FINDINGS: FindingCatalogue = {
  ...Object.fromEntries(RULES.map(({ code, explanation }) => [code, explanation])),
  ...OTHER_FINDINGS,
}
