"""A mock of what hosted services require beyond SeaweedFS and a local Vault. It checks no signatures."""

import hashlib
import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

objects, parts = {}, {}


def xml(**elements):
    return "".join(f"<{name}>{value}</{name}>" for name, value in elements.items())


def refusal(reason):
    return 403, xml(Error=xml(Code="AccessDenied", Message=reason))


class Mock(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        status, answer = (self.sts if self.path == "/" else self.vault if "/v1/" in self.path else self.s3)(body)
        answer = answer.encode() if isinstance(answer, str) else answer
        self.send_response(status)
        self.send_header("Content-Length", len(answer))
        self.send_header("ETag", f'"{hashlib.md5(body or answer).hexdigest()}"')
        self.end_headers()
        self.wfile.write(answer)

    do_PUT = do_POST = do_GET

    def vault(self, body):
        if "/v1/admin/transit/" not in self.path:
            return 403, '{"errors": ["permission denied"]}'
        (text,) = json.loads(body).values()
        return 200, json.dumps({"data": {"ciphertext": text, "plaintext": text}})

    def sts(self, body):
        if dict(parse_qsl(body.decode()))["WebIdentityToken"] != "valid-jwt":
            return 403, xml(ErrorResponse=refusal("The token is not valid.")[1])
        keys = xml(AccessKeyId="id", SecretAccessKey="key", SessionToken="assumed", Expiration="2999-01-01T00:00:00Z")
        return 200, xml(AssumeRoleWithWebIdentityResponse=xml(AssumeRoleWithWebIdentityResult=xml(Credentials=keys)))

    def s3(self, body):
        url = urlsplit(self.path)
        key, query = url.path[1:], dict(parse_qsl(url.query, keep_blank_values=True))
        if self.headers["Host"] != "backups.storage.test":
            return refusal("OSS and COS need the bucket in the host name.")
        if self.headers["X-Amz-Content-SHA256"] != hashlib.sha256(body).hexdigest():
            return refusal("R2 and OSS take no body that is signed in chunks.")
        if self.headers["X-Amz-Security-Token"] != "assumed":
            return refusal("The role was not assumed.")
        if not key:
            listed = (xml(Contents=xml(Key=name, Size=len(data))) for name, data in sorted(objects.items()))
            return 200, xml(ListBucketResult="".join(listed))
        if self.command == "GET":
            return 200, objects[key]
        if "uploads" in query:
            parts[key] = {}
            return 200, xml(InitiateMultipartUploadResult=xml(UploadId=1))
        if "partNumber" in query:
            parts[key][int(query["partNumber"])] = body
        elif "uploadId" in query:
            objects[key] = b"".join(data for _, data in sorted(parts.pop(key).items()))
            return 200, xml(CompleteMultipartUploadResult=xml(Key=key))
        else:
            objects[key] = body
        return 200, ""


with ThreadingHTTPServer(("127.0.0.1", 8400), Mock) as server:
    print("listening")
    server.serve_forever()
