"""A local cluster without keys, as `sherd cluster up --gateway` makes it."""
# cluster: --nodes 2 --code 1+1
from browser import URL, Case


class NoSignIn(Case):
    def test_the_dashboard_opens_at_once(self):
        self.driver.get(URL)
        self.see("Healthy", ".health h2")
        self.see("Settings", "nav")
        self.assertEqual(self.named("Sign out"), [])
