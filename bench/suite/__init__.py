"""The part `suite`: sherd next to Redis and S3 servers, with equal hardware and fault tolerance."""

from suite import failures, hosts, loopback, s3, space

SECTIONS = {
    "hosts": hosts.measure_rates,
    "host-rebuild": hosts.measure_rebuilds,
    "s3": s3.measure_rates,
    "s3-keys": s3.measure_with_keys,
    "s3-uses": s3.measure_uses,
    "ycsb": loopback.measure_ycsb,
    "loopback": loopback.measure_sizes,
    "engines": loopback.measure_engines,
    "memory": space.measure_memory,
    "disk": space.measure_disk,
    "rebuild": failures.measure_rebuilds,
    "failures": failures.measure_situations,
}
