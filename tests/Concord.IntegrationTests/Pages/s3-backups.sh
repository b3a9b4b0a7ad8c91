# S3BackupTests runs this on an isolated machine, with the functions of machine.sh.
# shellcheck shell=bash
trap 'echo "line $LINENO failed"; tail -n 20 ./*.log' ERR

export AWS_REGION=us-east-1 AWS_ACCESS_KEY_ID=concord AWS_SECRET_ACCESS_KEY=correct-horse
export AWS_ENDPOINT_URL=http://127.0.0.1:8333 AWS_EC2_METADATA_DISABLED=true
target='s3://backups/eu west+ü'

start() {
  concord-server "$@" >server.log 2>&1 &
  server=$!
  until_shown ok curl 127.0.0.1:2379/readyz
}
stop() { kill "$server"; wait "$server"; }
files() { concord snapshot list "$target" -o json | jq -r '.backups[].file'; }
metric() { curl 127.0.0.1:2379/metrics | awk -v name="concord_backup_$1" '$1 == name { print $2 }'; }
exits() {
  local code=0
  "${@:2}" || code=$?
  [ "$code" = "$1" ]
}

exits 5 concord snapshot list "$target"

# SeaweedFS has sockets with fixed names in /tmp, so it gets its own. That may hide the program, which is opened first.
unshare --mount sh -c 'mount -t tmpfs none /tmp && cd /tmp && exec /dev/fd/3 "$@"' 3<"$(command -v weed)" \
  weed server -dir=/tmp -ip=127.0.0.1 -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=100 \
  -volume.max=20 -s3 -s3.port.iceberg=0 >weed.log 2>&1 &

echo 'A server that backs up to a directory does not load the SDK.'
start --backup-to directory
shows 'Saved and verified' server.log "$server"
exits 1 grep AWSSDK "/proc/$server/maps"
concord kv put greeting hello
stop

until_shown 'bucket does not exist' concord snapshot list "$target"
curl -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user concord:correct-horse "$AWS_ENDPOINT_URL/backups"

echo 'Backups replace older ones, also those that need a multipart upload.'
start --backup-to "$target" --backup-interval 2s --backup-keep 2
shows 'Saved and verified' server.log "$server"
first=$(files | sed -n 1p)
for n in {10..27}; do
  printf '{"key": "a2%s", "value": "%s"}' "$n" "$(head -c 1000000 /dev/urandom | base64 -w0)" >put.json
  curl -o /dev/null -d @put.json 127.0.0.1:2379/v3/kv/put
done
next_backup "$target"
until_shown 'key does not exist' concord snapshot status "$first"
stop
good=$(files)

echo 'Refused uploads remove nothing, and the metrics still describe the last good backup.'
AWS_SECRET_ACCESS_KEY=wrong exits 6 concord snapshot list "$target"
AWS_SECRET_ACCESS_KEY=wrong start --backup-to "$target" --backup-interval 1s --backup-keep 1
shows 'failed: Could not write' server.log "$server"
[ "$(metric failures_total)" -gt 0 ]
[ "$(metric age_seconds)" -gt 0 ]
[ "$(metric size_bytes)" -gt 0 ]
stop
[ "$(files)" = "$good" ]

echo 'Command line and server restore from S3, onto a mount point too.'
newest=$(tail -n 1 <<<"$good")
concord snapshot status "$newest" -o json | jq -e '.fileBytes > 18000000'
mkdir volume
mount -t tmpfs none volume
mkdir volume/lost+found
exits 2 concord snapshot restore "$target" --data-dir volume
concord snapshot restore "$newest" --data-dir volume
start --data-dir volume
concord kv get greeting | grep hello
stop
exits 1 concord-server --data-dir restored --restore-from "$first"
start --data-dir restored --restore-from "$newest"
concord kv get greeting | grep hello
