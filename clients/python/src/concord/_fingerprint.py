import hashlib
import inspect


def fingerprint(validate: object) -> str | None:
    """Tells the builds of a service apart, by the name of the validator and the source of its module."""
    if validate is dict:  # It accepts everything, so there is nothing to ask.
        return None
    # The method `Model.model_validate` is pydantic's, and the same for all models.
    owner = getattr(validate, "__self__", validate)
    try:
        source = inspect.getsource(inspect.getmodule(owner))  # type: ignore[arg-type]
    except (OSError, TypeError):  # The module is unknown, or has no source file.
        source = ""
    return hashlib.sha256(f"{getattr(owner, '__qualname__', '')}\n{source}".encode()).hexdigest()[:16]
