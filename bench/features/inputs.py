"""Records that resemble a user's: keys like paths, and texts of very different sizes."""

import random
import struct

MEDIAN_BYTES, LARGEST_BYTES = 400, 12000
TEXT_WORDS = 200000


class Inputs:
    """The same seed gives the same records. No key comes twice, and none needs quoting in a URL."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        letters = "eeeetttaaooiinnsshrdlcumwfgypbvk"
        self.words = ["".join(self.random.choices(letters, k=self.random.randint(3, 10))) for _ in range(20000)]
        zipf = [1 / rank for rank in range(1, len(self.words) + 1)]
        self.text = " ".join(self.random.choices(self.words, zipf, k=TEXT_WORDS)).encode()
        self.serial = 0

    def records(self, count, scale=1):
        """Returns new pairs of a key and a value. `scale` multiplies the sizes of the values."""
        return [(self.key(), self.value(scale)) for _ in range(count)]

    def key(self):
        self.serial += 1
        folders = self.random.choices(self.words[:8], k=self.random.randint(1, 3))
        return "/".join([*folders, f"{self.random.choice(self.words)}-{self.serial}"]).encode()

    def value(self, scale):
        size = scale * min(LARGEST_BYTES, 1 + int(MEDIAN_BYTES * self.random.lognormvariate(0, 1)))
        start = self.random.randrange(len(self.text) - size)
        return self.text[start : start + size]


def write_records(records, path):
    """Writes the file that library.c reads."""
    with open(path, "wb") as file:
        file.writelines(struct.pack("=II", len(key), len(value)) + key + value for key, value in records)


def write_files(records, folder):
    for key, value in records:
        path = folder / key.decode()
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(value)


def pairs(records):
    return zip(records[::2], records[1::2])
