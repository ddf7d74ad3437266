"""Makes docs/dashboard.png, the picture of the README, from a real cluster under load:

    SHERD_BUILD=$PWD/build/release tests/cluster/dashboard/dashboard.sh screenshot
"""
# cluster: --secure --nodes 6 --code 4+2 --zones 3
import os

from browser import Case, sherd
from traffic import traffic

SAMPLES = 26  # They fill most of a minute, which is the charts' first span.


class Screenshot(Case):
    def test_the_overview(self):
        sherd("ns", "create", "photos")
        for number in range(24):
            sherd("-n", "photos", "set", number, "-", input=os.urandom(2 << 20))
        with traffic(keys=600, size=32 << 10):
            self.sign_in()
            self.until(lambda: self.find("[aria-label=Space] .line").get_attribute("d").count("L")
                       >= SAMPLES, "the charts to fill", 120)
            self.screenshot("docs/dashboard.png")
