"""The namespaces page: space, and an administrator's changes."""
import json
import os
import subprocess

from browser import CLUSTER, Case, local_cluster, sherd
from values import put


def rules(name):
    listed = json.loads(sherd("ns", "list", "--json"))["namespaces"]
    return next((ns for ns in listed if ns["name"] == name), None)


class Namespaces(Case):
    def assert_rules(self, name, **wanted):
        self.gone("dialog")
        found = rules(name)
        self.assertEqual({rule: found[rule] for rule in wanted}, wanted)

    def test_space_and_saving(self):
        sherd("ns", "create", "photos", "--quota", "8MiB", "--search", "on")
        for i in range(4):
            put(str(i), os.urandom(1 << 19), ns="photos")
        self.sign_in(address="namespaces")
        self.see("2+1 4 2 MiB 3 MiB 3 MiB (50%)", "[data-key=photos]")
        self.see("Saved against three copies: 3 MiB (50%)")
        self.check_looks("namespaces")
        local_cluster("stop", 2)
        try:
            self.see("the saving is not known")
            self.assertNotIn("Saved against", self.text())
            self.assertEqual(self.text("[data-key=photos] [data-title=Saved]"), "–")
        finally:
            local_cluster("start", 2)
        self.click("photos")
        self.see("4 keys on this page")

    def test_a_drop_names_buckets(self):
        sherd("ns", "create", "shop")
        location = ("<CreateBucketConfiguration><LocationConstraint>shop</LocationConstraint>"
                    "</CreateBucketConfiguration>")
        create = (f'. {CLUSTER}/s3.env; curl -sf -X PUT --aws-sigv4 aws:amz:us-east-1:s3 '
                  '-u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" '
                  f'-H x-amz-content-sha256:UNSIGNED-PAYLOAD -d "{location}" '
                  '"$AWS_ENDPOINT_URL/invoices"')
        subprocess.run(["sh", "-c", create], check=True)
        self.sign_in(address="namespaces")
        self.click("Drop shop")
        self.see("destroys 1 S3 bucket with all objects: invoices", "dialog")
        self.enter(confirmation="shop")
        self.click("Drop")
        self.gone("[data-key=shop]")

    def test_create_change_and_drop(self):
        self.sign_in(address="namespaces")
        self.click("New namespace")
        self.enter(name="sessions", kind="cache", code="<b>", default_ttl="90m", quota="1G")
        self.click("More rules")
        self.enter(evict="lfu")
        self.click("Create")
        self.see("not '<b>'", ".failure")
        self.check_looks("namespace-new")
        self.enter(code="1+1")
        self.click("Create")
        self.assert_rules("sessions", kind="cache", k=1, m=1, evict="lfu", default_ttl_s=5400)

        self.click("Change sessions")
        self.assertEqual(self.find("[name=default_ttl]").get_property("value"), "90m")
        sherd("ns", "set", "sessions", "--compress", "lz4")  # another administrator
        self.enter(quota="", search="on")
        self.click("Save")
        self.assert_rules("sessions", quota_bytes=0, search=True, compress="lz4", default_ttl_s=5400)

        self.click("Drop sessions")
        self.see("for good", "dialog")
        self.assertFalse(self.named("Drop")[0].is_enabled())
        self.click("Cancel")
        self.assert_rules("sessions", kind="cache")
        self.click("Drop sessions")
        self.enter(confirmation="sessions")
        self.click("Drop")
        self.gone("dialog")
        self.gone("[data-key=sessions]")
        self.assertIsNone(rules("sessions"))
