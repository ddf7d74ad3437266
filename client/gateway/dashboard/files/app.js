// The frame: it signs in, draws the navigation, and shows the page that the address names.
// An address is #/PAGE?PARAMETERS, and only ever shows something: other sites may link to it.

import { endAllSessions, events, followSignOut, forgetSession, get, hasAuthorization } from "./api.js";
import { closeDialogs, dialog } from "./dialog.js";
import { fill, h } from "./dom.js";
import { Page } from "./page.js";
import { showSignIn } from "./signin.js";
import { badge, empty, failure, heading, link, loading } from "./ui.js";

// The module NAME.js exports render(page). A page with `under` has no entry in the navigation.
const PAGES = [
  { name: "overview", title: "Overview" },
  { name: "nodes", title: "Nodes" },
  { name: "keys", title: "Keys" },
  { name: "key", title: "Key", under: "keys" },
  { name: "namespaces", title: "Namespaces" },
  { name: "accounts", title: "Accounts" },
  { name: "tenant", title: "Tenant", under: "accounts" },
  { name: "pools", title: "Pools", isForAdmins: true },
  { name: "settings", title: "Settings", isForAdmins: true },
];
const THEME = "sherd.theme";

const app = document.getElementById("app");
let session = null;
let page = null;

function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  localStorage.setItem(THEME, theme);
}

function themeChooser() {
  return h("select", {
    "aria-label": "Theme",
    value: document.documentElement.dataset.theme,
    onchange: (event) => setTheme(event.target.value),
  }, ["Auto", "Light", "Dark"].map((name) => h("option", { value: name.toLowerCase() }, name)));
}

function mayOpen(entry) {
  return !entry.isForAdmins || session.role === "admin";
}

function drawFrame() {
  const main = h("main", { tabindex: -1 });
  fill(app,
    h("button.skip", { onclick: () => main.focus() }, "Skip to the content"),
    h("header.top",
      h("a.brand", { href: link("overview") }, h("img", { src: "dashboard/icon.svg", alt: "" }), "sherd"),
      h("nav", { "aria-label": "Pages" }, PAGES.filter((entry) => !entry.under && mayOpen(entry))
        .map(({ name, title }) => h("a", { href: link(name), "data-page": name }, title))),
      h("div.row.account",
        session.user && [h("span.user", session.user), session.role !== session.user && badge(session.role)],
        themeChooser(),
        session.user && h("button", { onclick: () => leave(signOut) }, "Sign out"))),
    main);
}

function closePage() {
  page?.close();
  page = null;
  closeDialogs();
}

async function showPage() {
  const [, name, query] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/s);
  const entry = PAGES.find((candidate) => candidate.name === (name || "overview"));
  const root = h("div.stack");
  const main = fill(app.querySelector("main"), root);

  closePage();
  const shown = (page = new Page(root, new URLSearchParams(query), session));
  document.title = `${entry?.title ?? "Not found"} · sherd`;
  for (const a of app.querySelectorAll("nav a")) {
    a.ariaCurrent = a.dataset.page === (entry?.under ?? entry?.name) ? "page" : null;
  }
  main.focus({ preventScroll: true });
  window.scrollTo(0, 0);
  if (!entry) {
    fill(root, heading("Not found"),
      empty("There is no such page", h("a", { href: link("overview") }, "Go to the overview")));
  } else if (!mayOpen(entry)) {
    fill(root, heading(entry.title), empty("This page is for administrators"));
  } else {
    try {
      fill(root, loading());
      const { render } = await import(`./${entry.name}.js`);
      fill(root);
      if (shown === page) await render(shown);
    } catch (error) {
      fill(root, heading(entry.title), failure(error, () => location.reload()));
    }
  }
}

// Calls `go`, after asking if that would lose the user's work.
async function leave(go) {
  const mayGo = !page?.hasUnsavedWork() || await dialog({
    title: "Discard your changes?", body: h("p", "They have not been saved."),
    action: "Discard", danger: true,
  });
  if (mayGo) go();
  return mayGo;
}

function begin(newSession) {
  session = newSession;
  drawFrame();
  showPage();
}

function askToSignIn(reason) {
  closePage();
  session = null;
  forgetSession();
  document.title = "Sign in · sherd";
  showSignIn(app, reason, begin);
}

async function signOut() {
  const ending = endAllSessions();
  askToSignIn();
  await ending.catch((error) => {
    const text = `This browser has signed out, but the gateway has not confirmed it: ${error.message}`;
    if (!session) askToSignIn(new Error(text));
  });
}

async function start() {
  followSignOut();
  fill(app, h("main", loading()));
  try {
    begin(await get("/v1/session"));
  } catch (error) {
    if (error.status === 401) askToSignIn(hasAuthorization() && error);
    else fill(app, h("main", failure(error, start)));
  }
}

// The form would replace an editor, and with it the only copy of what the user has typed.
events.addEventListener("refused", (event) => {
  if (session && !page?.hasUnsavedWork()) askToSignIn(event.detail);
});
window.addEventListener("storage", followSignOut);
window.addEventListener("pageshow", followSignOut);
window.addEventListener("hashchange", async (event) => {
  if (session && !await leave(showPage)) history.replaceState(null, "", event.oldURL);
});
window.addEventListener("beforeunload", (event) => {
  if (page?.hasUnsavedWork()) event.preventDefault();
});
setTheme(localStorage.getItem(THEME) ?? "auto");
start();
