import inspect
import os
import socket
import ssl
from collections.abc import Callable, Mapping, Sequence
from urllib.parse import urlsplit

from ._cache import Cache, FilePath
from ._closing import Closing
from ._context import Context
from ._current import Current, Settings, T
from ._discovery import Discovery
from ._errors import ConcordError
from ._evaluation import flags_in
from ._fingerprint import fingerprint
from ._flags import Flags
from ._follower import Follower
from ._health import Health, HealthCheck, State
from ._log import log
from ._registration import Registration
from ._subscription import Subscription
from ._transport import Token, Transport
from ._view import View
from ._worker import workers_of

_UNPUBLISHED = ("unknown_application", "unknown_environment", "unknown_configuration")


class Client(Closing):
    """A Concord cluster. It is thread-safe and holds no connection itself.

    Args:
        endpoints: URLs of members or of a load balancer. Default: CONCORD_ENDPOINTS, or localhost:2379.
        token: A token, or a function that returns the current one. Default: CONCORD_TOKEN, CONCORD_TOKEN_FILE, or
            CONCORD_USER with CONCORD_PASSWORD.
        tls: Default: made from CONCORD_CACERT, CONCORD_CERT and CONCORD_KEY.
        timeout: Seconds until the next endpoint is tried. A member without a quorum may need 7 for a read.
        host: The name of this machine in the console.
        zone: Where this process runs, for routing and for its registrations. Default: CONCORD_ZONE.
        region: The same for the region. Default: CONCORD_REGION.
        cache_dir: Where settings, flags and instances are saved for a start without servers, or "off". Default:
            CONCORD_CACHE_DIR, or a directory below ~/.local/share/concord.
        cache_secrets: Whether settings with secrets are saved too, unencrypted. Default: CONCORD_CACHE_SECRETS.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] | None = None,
        *,
        token: Token | None = None,
        tls: ssl.SSLContext | None = None,
        timeout: float = 10,
        host: str | None = None,
        zone: str | None = None,
        region: str | None = None,
        cache_dir: FilePath | None = None,
        cache_secrets: bool | None = None,
    ) -> None:
        transport = Transport(endpoints, token, tls, timeout)
        self._context = Context(
            transport,
            Cache(cache_dir, cache_secrets, transport.urls),
            host or socket.gethostname(),
            zone or os.environ.get("CONCORD_ZONE") or None,
            region or os.environ.get("CONCORD_REGION") or None,
        )

    def close(self) -> None:
        """Closes all that this client has opened. Registrations drain first and together, while the rest works."""
        workers = workers_of(self._context)
        registrations = [one for one in workers if isinstance(one, Registration)]
        for registration in registrations:
            registration._begin_drain()
        for worker in [*registrations, *(one for one in workers if one not in registrations)]:
            worker.close()

    def get(self, scope: str, *, names: Sequence[str] = (), labels: Mapping[str, str] | None = None) -> Settings:
        """Reads all settings of "APPLICATION/ENVIRONMENT" once, nested and with their types."""
        view = View(scope, names, labels)
        query = {**view.query, "values": "typed"}
        return dict(self._context.transport.request("POST", [*view.path, "poll"], query, wait=0)["settings"])

    def subscribe(
        self,
        scope: str,
        validate: Callable[[Settings], T],
        *,
        on_change: Callable[[T], object] | None = None,
        cache_file: FilePath | None = None,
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
            cache_file: A file to use instead of the one in the cache directory.
            names: The configurations to stack, if not "application".
            labels: They select overlays and rollout steps.
            follow_forks: A forked child follows releases as a part of this instance. Otherwise it keeps its value.
        """
        _refuse_async(validate, on_change)
        view = View(scope, names, labels)
        file = self._context.cache.file(f"settings-{scope}", view.key, cache_file)
        current = Current(scope, validate)
        validator = fingerprint(validate)
        follower = Follower(self._context, view, current, file, validator=validator, follow_forks=follow_forks)
        follower.load()
        current.on_change = on_change
        follower.follow()
        return Subscription(current, follower.close)

    def flags(
        self,
        scope: str,
        *,
        cache_file: FilePath | None = None,
        labels: Mapping[str, str] | None = None,
        follow_forks: bool = True,
    ) -> Flags:
        """Follows the feature flags of "APPLICATION/ENVIRONMENT". The arguments are those of `subscribe`."""
        view = View(scope, ["flags"], labels)
        file = self._context.cache.file(f"flags-{scope}", view.key, cache_file)
        current = Current(scope, flags_in)
        follower = Follower(self._context, view, current, file, validator=None, follow_forks=follow_forks)
        try:
            follower.load()
        except ConcordError as error:
            # Code often ships before its first flag, and then has no last known good file either.
            if error.code not in (*_UNPUBLISHED, "unavailable"):
                raise
            log.warning("%s: starting with all flags off: %s", scope, error)
            current.value = {}
        follower.follow()
        return Flags(current, follower.close)

    def register(
        self,
        service: str,
        url: str,
        *,
        environment: str | None = None,
        id: str | None = None,
        zone: str | None = None,
        region: str | None = None,
        version: str | None = None,
        weight: int | None = None,
        tags: Sequence[str] = (),
        metadata: Mapping[str, str] | None = None,
        ttl: int = 15,
        state: State = "passing",
        health: Callable[[], object] | None = None,
        health_interval: float = 5,
        health_timeout: float = 5,
        drain_time: float = 5,
    ) -> Registration:
        """Registers this process at `url`. If no server answers, it keeps trying in the background.

        Args:
            id: Default: HOST-PORT.
            ttl: The instance expires this many seconds after a crash.
            state: The first state, if there is no `health`. `Registration.set_health` changes it.
            health: Runs before the registration, and then every `health_interval` seconds, in a thread. The instance is
                critical while it raises an exception, returns False, or takes more than `health_timeout` seconds.
            drain_time: Seconds between telling callers to stay away and deregistering.
        """
        _refuse_async(health)
        check = None if health is None else HealthCheck(health, health_interval, health_timeout)
        address = urlsplit(url)
        port = address.port or {"http": 80, "https": 443}.get(address.scheme)
        if not address.hostname or not port:
            raise ValueError(f"{url!r} is not SCHEME://HOST:PORT.")
        body = {
            "endpoints": [{"scheme": address.scheme, "host": address.hostname, "port": port}],
            "environment": environment,
            "zone": zone or self._context.zone,
            "region": region or self._context.region,
            "version": version,
            "weight": weight,
            "tags": tags,
            "metadata": dict(metadata or {}),
            "ttlSeconds": ttl,
        }
        instance = id or f"{self._context.host}-{port}"
        return Registration(self._context, service, instance, body, Health.of(state), check, drain_time)

    def discover(
        self, service: str, *, environment: str | None = None, zone: str | None = None, tags: Sequence[str] = ()
    ) -> Discovery:
        """Returns with the instances that take calls, and follows them in a thread. `zone` and `tags` are filters."""
        return Discovery(self._context, service, {"environment": environment, "zone": zone, "tag": list(tags)})


def _refuse_async(*hooks: object) -> None:
    if any(inspect.iscoroutinefunction(hook) for hook in hooks):
        raise TypeError("The hooks run in a thread and cannot be async. Use asyncio.run_coroutine_threadsafe.")
