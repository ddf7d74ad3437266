"""The part `suite`: sherd next to Redis and MinIO, with equal hardware and fault tolerance."""

from suite import hosts

SECTIONS = {"hosts": hosts.measure_rates}
