"""The pages of accounts: balances, statements, payments, and who sees them."""
# cluster: --secure --nodes 3 --code 2+1
import json

from browser import Case, add_user, sherd


def add_tenant(name):
    sherd("accounting", "on", "--price-mib-hour", 1000, "--price-read", 1, "--price-write", 10)
    sherd("ns", "create", name)
    add_user(name, "writer", "--ns", name)
    sherd("tenant", "create", name, "--users", name, "--namespaces", name)


class AccountingOff(Case):
    """It runs first, because of its name."""

    def test_the_page_says_how_to_turn_it_on(self):
        self.sign_in(address="accounts")
        self.see("sherd accounting on", ".empty")


class Accounts(Case):
    def test_an_administrator_pays_in_and_follows_the_use(self):
        add_tenant("acme")
        self.sign_in(address="accounts")
        self.see("no credit", "[data-key=acme]")
        self.see("1,000", "[aria-label='Price of storage']")
        self.click("acme")
        self.see("This tenant has no credit")
        self.click("Add credit")
        self.enter(amount="1.5")
        self.click("Add")
        self.see("whole number", ".failure")
        self.enter(amount=" 250000 ")
        self.click("Add")
        self.see("250,000", "[aria-label=Available]")
        self.see("Payment", ".statement")

        sherd("-n", "acme", "set", "photo", "-", "--ttl", "1h", input=bytes(1 << 20))
        sherd("tenant", "renew", "acme", "--price-write", 20)
        self.see("Held in escrow", ".statement")
        self.see("Replaced by no. 2")
        self.check_looks("tenant")
        self.click("Settle acme")
        self.click("Settle")
        self.see("The earnings are settled.")
        self.click("Accounts", "nav")
        self.see("1.5 MiB", "[data-key=acme]")
        self.check_looks("accounts")

    def test_a_payment_whose_reply_is_lost_counts_once(self):
        add_tenant("unsure")
        self.sign_in(address="tenant?name=unsure")
        self.click("Add credit")
        self.driver.execute_script("""
            const real = fetch;
            window.fetch = async (url, options) => {
              const reply = await real(url, options);
              if (options.method !== "POST") return reply;
              window.fetch = real;
              throw new TypeError("lost");
            };""")
        self.enter(amount="40")
        self.click("Add")
        self.see("may or may not", ".failure")
        self.click("Add")
        self.gone("dialog")
        self.assertEqual(json.loads(sherd("tenant", "show", "unsure", "--json"))["balance"], 40)

    def test_a_user_sees_only_its_own_account(self):
        add_tenant("ours")
        add_tenant("theirs")
        sherd("credit", "add", "ours", 1234567890123)
        for _ in range(26):
            sherd("credit", "add", "ours", 2)
        self.sign_in("ours", "accounts")
        self.see("1,234,567,890,175", "[data-key=ours]")
        self.assertNotIn("theirs", self.text())
        self.click("ours")
        self.see("Payment", ".statement")
        self.assertEqual(self.named("Add credit"), [])
        self.check_looks("tenant-own")
        self.click("Older")
        self.see("1,234,567,890,123", ".statement")
        self.open("tenant?name=theirs")
        self.see("may see its account", ".failure")
        self.assertEqual(self.named("Try again"), [])
