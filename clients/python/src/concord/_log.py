import logging

log = logging.getLogger("concord")
