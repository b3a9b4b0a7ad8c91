# S3BackupTests runs this on an isolated machine, with the functions of machine.sh.
# shellcheck shell=bash
trap 'echo "line $LINENO failed"; tail -n 20 ./*.log' ERR

python3 -u "$here/hosted.py" >mock.log 2>&1 &
shows listening mock.log $!

# As a proxy, the mock gets the requests for a host name that does not resolve.
mock=http://127.0.0.1:8400
export http_proxy=$mock no_proxy=127.0.0.1,localhost AWS_EC2_METADATA_DISABLED=true
export AWS_REGION=auto AWS_ENDPOINT_URL=http://storage.test AWS_S3_ADDRESSING_STYLE=virtual AWS_ENDPOINT_URL_STS=$mock
export AWS_ROLE_ARN=arn:aws:iam::111122223333:role/backups AWS_WEB_IDENTITY_TOKEN_FILE=$PWD/jwt
export VAULT_TOKEN=token

printf expired-jwt >jwt
refused 'The token is not valid' <(echo concord snapshot list s3://backups)
printf valid-jwt >jwt

concord-server --backup-to s3://backups --backup-interval 3s --backup-keep 1000 \
  --secrets-vault-key $mock/v1/admin/transit/keys/concord >server.log 2>&1 &
server=$!
shows 'Saved and verified' server.log $server
echo hunter2 | concord config put shop/prod password=- --secret --timeout 1m

echo 'A large backup is uploaded in parts.'
for n in {10..27}; do
  printf '{"key": "a2%s", "value": "%s"}' "$n" "$(head -c 1000000 /dev/urandom | base64 -w0)" >put.json
  curl -o /dev/null -d @put.json 127.0.0.1:2379/v3/kv/put
done
shows uploadId mock.log $server
next_backup s3://backups
kill $server
concord snapshot status "$(concord snapshot list s3://backups -o json | jq -r '.backups[-1].file')" -o json |
  jq -e '.fileBytes > 16000000'
