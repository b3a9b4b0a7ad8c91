import signal

import concord
from pydantic import BaseModel, Field


class Settings(BaseModel):
    batch: int = Field(ge=1, le=1000)


def show(settings: Settings) -> None:
    print(f"Batches of {settings.batch}", flush=True)


# The demonstration runs on one machine, so each service acts as a host of its own.
with concord.Client(host="python").subscribe("shop/prod", Settings.model_validate, on_change=show) as settings:
    show(settings.value)
    signal.pause()
