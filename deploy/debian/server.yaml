# Settings of the Concord server on this host. You can use every flag of `concord-server --help`, without its dashes.
# After a change: systemctl restart concord-server
data-dir: /var/lib/concord-server

# A new server begins with access control, and writes the password of root to /var/lib/concord-server/root-password.
generate-root-password: true

# Only this host can reach the server until you set a network address here. Read docs/secure/security.md before you do.
listen-client-urls: http://127.0.0.1:2379

# For a cluster of three, use the same list on every host, and set the host's own name and addresses.
#name: n1
#listen-client-urls: http://10.0.0.1:2379
#advertise-client-urls: http://10.0.0.1:2379
#listen-peer-urls: https://10.0.0.1:2380
#initial-advertise-peer-urls: https://10.0.0.1:2380
#initial-cluster: n1=https://10.0.0.1:2380,n2=https://10.0.0.2:2380,n3=https://10.0.0.3:2380
#initial-cluster-token: orders-production
#peer-cert-file: /etc/concord/n1.crt
#peer-key-file: /etc/concord/n1.key
#peer-trusted-ca-file: /etc/concord/ca.crt
