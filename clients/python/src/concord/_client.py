import inspect
import os
import socket
import ssl
from collections.abc import Callable, Mapping, Sequence
from urllib.parse import urlsplit

from ._cache import CacheFile
from ._evaluation import flags_in
from ._flags import Flags
from ._registry import Discovery, Registration
from ._subscription import Settings, Subscription, T, View
from ._transport import Token, Transport


class Client:
    """A Concord cluster. It is thread-safe and holds no connection itself.

    Args:
        endpoints: URLs of members or of a load balancer. Default: CONCORD_ENDPOINTS, or localhost:2379.
        token: A token, or a function that returns the current one. Default: CONCORD_TOKEN, CONCORD_TOKEN_FILE, or
            CONCORD_USER with CONCORD_PASSWORD.
        tls: Default: made from CONCORD_CACERT, CONCORD_CERT and CONCORD_KEY.
        timeout: Seconds until the next endpoint is tried. A member without a quorum may need 7 for a read.
        host: The name of this machine in the console.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] | None = None,
        *,
        token: Token | None = None,
        tls: ssl.SSLContext | None = None,
        timeout: float = 10,
        host: str | None = None,
    ) -> None:
        self._transport = Transport(endpoints, token, tls, timeout)
        self._host = host or socket.gethostname()

    def get(self, scope: str, *, names: Sequence[str] = (), labels: Mapping[str, str] | None = None) -> Settings:
        """Reads all settings of "APPLICATION/ENVIRONMENT" once, nested and with their types."""
        view = View(scope, names, labels)
        query = {**view.query, "values": "typed"}
        return dict(self._transport.request("POST", [*view.path, "poll"], query, wait=0)["settings"])

    def subscribe(
        self,
        scope: str,
        validate: Callable[[Settings], T],
        *,
        on_change: Callable[[T], object] | None = None,
        cache_file: str | os.PathLike[str] | None = None,
        names: Sequence[str] = (),
        labels: Mapping[str, str] | None = None,
        follow_forks: bool = True,
    ) -> Subscription[T]:
        """Returns with the first valid settings, and follows releases in a thread.

        Args:
            validate: Makes the value, as `Model.model_validate` of pydantic does. An exception rejects the release.
                `dict` accepts everything. It must have no side effects, because it also gets settings that are not
                published: the server asks before a release, and refuses to publish what would be rejected.
            on_change: Gets each later value before it becomes current. An exception rejects the release too.
            cache_file: The last known good file, for a start without servers or with an invalid release.
            names: The configurations to stack, if not "application".
            labels: They select overlays and rollout steps.
            follow_forks: A forked child follows releases as a part of this instance. Otherwise it keeps its value.
        """
        if inspect.iscoroutinefunction(validate) or inspect.iscoroutinefunction(on_change):
            raise TypeError("The hooks run in a thread and cannot be async. Use asyncio.run_coroutine_threadsafe.")
        view = View(scope, names, labels)
        cache = CacheFile(cache_file, view.key) if cache_file else None
        return Subscription(self._transport, view, self._host, validate, on_change, cache, follow_forks)

    def flags(
        self,
        scope: str,
        *,
        cache_file: str | os.PathLike[str] | None = None,
        labels: Mapping[str, str] | None = None,
        follow_forks: bool = True,
    ) -> Flags:
        """Follows the feature flags of "APPLICATION/ENVIRONMENT". The arguments are those of `subscribe`."""
        view = View(scope, ["flags"], labels)
        cache = CacheFile(cache_file, view.key) if cache_file else None
        return Flags(self._transport, view, self._host, flags_in, None, cache, follow_forks)

    def register(
        self,
        service: str,
        url: str,
        *,
        environment: str | None = None,
        id: str | None = None,
        zone: str | None = None,
        version: str | None = None,
        weight: int | None = None,
        tags: Sequence[str] = (),
        metadata: Mapping[str, str] | None = None,
        ttl: int = 15,
    ) -> Registration:
        """Registers this process at `url`, by default as HOST-PORT. It expires `ttl` seconds after a crash."""
        address = urlsplit(url)
        port = address.port or {"http": 80, "https": 443}.get(address.scheme)
        if not address.hostname or not port:
            raise ValueError(f"{url!r} is not SCHEME://HOST:PORT.")
        body = {
            "endpoints": [{"scheme": address.scheme, "host": address.hostname, "port": port}],
            "environment": environment,
            "zone": zone or os.environ.get("CONCORD_ZONE"),
            "version": version,
            "weight": weight,
            "tags": tags,
            "metadata": dict(metadata or {}),
            "ttlSeconds": ttl,
        }
        return Registration(self._transport, service, id or f"{self._host}-{port}", body)

    def discover(
        self, service: str, *, environment: str | None = None, zone: str | None = None, tags: Sequence[str] = ()
    ) -> Discovery:
        """Returns with the healthy instances of a service, and follows them in a thread."""
        return Discovery(self._transport, service, {"environment": environment, "zone": zone, "tag": tags})
