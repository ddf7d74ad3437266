"""The part `suite`: sherd next to Redis and MinIO, with equal hardware and fault tolerance."""

from suite import failures, hosts, loopback, s3, space

SECTIONS = {
    "hosts": hosts.measure_rates,
    "host-rebuild": hosts.measure_rebuilds,
    "s3": s3.measure,
    "ycsb": loopback.measure_ycsb,
    "loopback": loopback.measure_sizes,
    "engines": loopback.measure_engines,
    "memory": space.measure_memory,
    "disk": space.measure_disk,
    "rebuild": failures.measure_rebuilds,
    "failures": failures.measure_situations,
}
