"""Changes on a cluster without keys, whose gateway needs no sign-in."""
from api import PORT, Case, call
from changes import CHANGES, FOREIGN_PAGES, state


class Open(Case):
    def test_the_dashboard_may_change_the_cluster(self):
        session = self.ok("GET", "/v1/session").json
        self.assertEqual((session["sign_in"], session["user"], session["role"]),
                         (False, None, "admin"))
        self.assertTrue(session["can_change"] and session["can_control_nodes"])
        own = {"Origin": f"http://127.0.0.1:{PORT}", "Sec-Fetch-Site": "same-origin"}
        self.ok("PUT", "/v1/namespaces/own", None, own)

    def test_a_page_of_another_origin_changes_nothing(self):
        before = state()
        rebound = {"Host": "example.invalid", "Origin": "http://example.invalid"}
        for change in CHANGES:
            for headers in FOREIGN_PAGES:
                self.assert_error(call(*change, headers), 403, "FORBIDDEN_ORIGIN")
            self.assert_error(call(*change, rebound), 403, "FORBIDDEN_HOST")
        self.assertEqual(state(), before)

    def test_a_gateway_that_is_open_to_the_network_changes_nothing(self):
        _, port = self.start_gateway("--security", "none")
        session = self.ok("GET", "/v1/session", port=port).json
        self.assertEqual((session["can_write"], session["can_change"]), (True, False))
        for change in CHANGES:
            self.assert_error(call(*change, port=port), 403, "READ_ONLY", session["why_not"])

    def test_a_program_that_is_gone_is_reported(self):
        _, port = self.start_gateway("--local-dir", "/nonexistent", "--local-sherd", "/nonexistent")
        self.assert_error(call("POST", "/v1/nodes/0/stop", port=port), 400, "UNSUPPORTED",
                          "cannot run sherd")
