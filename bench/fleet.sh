#!/bin/bash
# Concord's main job beside etcd and Consul: a fleet starts at once, follows a change, and survives a restart.
# Writes bench/results/fleet.md in about ten minutes. Needs etcd, etcdctl, openssl, curl and Consul (conda-forge).
#
# Variables: SYSTEMS ("concord polls nacos etcd consul"; polls and nacos are Concord with other clients, only plain),
# INSTANCES (10000), MODES ("plain secure"), LIMIT (60 seconds for
# each step), SIGNAL (TERM or KILL), MEMBERS (1; more are restarted one by one, not for Consul), OUT, SKIP_BUILD,
# OTHER (a second concord-server, such as the last release, for the systems concord-other, polls-other and nacos-other).
. "$(dirname "$0")/lib.sh"

build
SYSTEMS="${SYSTEMS:-concord polls nacos etcd consul}"
OUT="${OUT:-$ROOT/bench/results/fleet}"
export MEMBERS="${MEMBERS:-1}" PASSWORD=5b0e7c1a-8d43-4f69-9c27-0a1f3e6d8b54 CHECKPOINT_DISABLE=1 CONCORD WORK
export SSL_CERT_FILE="$WORK/cert.pem" ETCDCTL_CACERT="$WORK/cert.pem" CURL_CA_BUNDLE="$WORK/cert.pem"
# .NET would load all authorities of the system for each handshake.
mkdir "$WORK/authorities" && export SSL_CERT_DIR="$WORK/authorities"
# OpenSSL's own defaults. Some systems prefer P-384, whose key exchange costs forty times as much as X25519.
export OPENSSL_CONF=/dev/null
need etcdctl etcd-client
need openssl openssl
ulimit -n "$(ulimit -Hn)"

. "$ROOT/bench/fleet-servers.sh"

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$WORK/key.pem" -out "$WORK/cert.pem" \
  -days 2 -subj /CN=bench -addext subjectAltName=IP:127.0.0.1 2>/dev/null
status=0 OWN="$CONCORD"
for instances in ${INSTANCES:-10000}; do for mode in ${MODES:-plain secure}; do for system in $SYSTEMS; do
  NAME="${system%-other}" CONCORD="$OWN"
  [ "$NAME" = "$system" ] || CONCORD="${OTHER:?names the server of $system}"
  [[ $mode = plain || ($NAME != nacos && $NAME != polls) ]] || continue
  say "$system, $instances instances, $mode"
  rm -rf "$WORK/run" && mkdir "$WORK/run"
  export NAME PORT="$(free_port)" SCHEME=http
  options=(--instances "$instances" --limit "${LIMIT:-60}" --signal "${SIGNAL:-TERM}")
  [ "$mode" = plain ] || SCHEME=https options+=(--password "$PASSWORD")
  endpoints="$(for ((i = 0; i < MEMBERS; i++)); do url $i; done | paste -sd,)"
  # A step that another system does not finish is a result.
  cells="$("$BENCH" fleet --system "$NAME" --endpoints "$endpoints" "${options[@]}")" || [ "$system" != concord ] || status=1
  echo "| $instances | $mode | $system |$cells" | tee -a "$WORK/rows" >&2
done; done; done
CONCORD="$OWN"

{
  printf '# A fleet starts, follows a change and survives a restart\n\n'
  machine
  [[ $SYSTEMS != *-other* ]] || echo "- other: $("$OTHER" --version | sed -n 1p)"
  [[ $SYSTEMS != *etcd* ]] || echo "- $(etcd --version | sed -n 1p)"
  [[ $SYSTEMS != *consul* ]] || echo "- $(consul version | sed -n 1p)"
  cat <<TEXT

\`bench/fleet.sh\`, one run with $MEMBERS member(s). The generator shares the processors, and all instances have one address.
Each instance has its own connection, reads and follows 500 keys, and stays registered with a time to live of 10 s.
*Secure* adds TLS and a sign-in for each instance; the handshakes on both sides then limit start and restart.
A row ends at the first step that took over ${LIMIT:-60} s.

Only Concord's instances have timeouts and report each change as applied. Consul's instances do not register and share one
token, so its idle cost is not comparable. *concord* has the calls of the .NET client. *polls* is Concord with the requests
of the clients for Go, Java, Python and Node, and their time to live of 15 s. *nacos* is Concord with the calls and frames of
Nacos' Java client. etcd hashes passwords at its lowest cost, and etcd 3.4 is slow with TLS. Debian and conda-forge have only
old versions of etcd and Consul, so newer ones may do better.

*Idle* is the share of one processor, from 5 s after the start. *Memory* is the growth of the resident size for each
instance. *Change* lasts until the last instance has one new value (median of up to five). *In all* is the resident size after
that. *Restart* lasts from SIG${SIGNAL:-TERM} until all are back. *Removed* counts the live instances that lost their registration.

| Instances | Mode | System | Cold start | Idle | Memory | Change | In all | Restart | Removed |
|---:|---|---|---:|---:|---:|---:|---:|---:|---:|
TEXT
  cat "$WORK/rows"
} >"$OUT.md"
say "written: $OUT.md"
exit $status
