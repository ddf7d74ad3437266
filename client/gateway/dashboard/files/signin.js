// The sign-in form. It takes a user's name and password, or a token.

import { get, openSession } from "./api.js";
import { fill, h } from "./dom.js";
import { failure, field, notice } from "./ui.js";

function basic(name, password) {
  const bytes = new TextEncoder().encode(`${name}:${password}`);
  return `Basic ${btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""))}`;
}

function authorization(form) {
  const text = (name) => form.elements[name].value.trim();
  if (!form.elements.token) return basic(text("user"), text("password"));
  if (!/^[!-~]+$/.test(text("token"))) throw new Error("That is not a token.");
  return `Bearer ${text("token")}`;
}

function passwordFields() {
  return [
    field("User", h("input", { name: "user", required: true, autocomplete: "username", autocapitalize: "off" })),
    field("Password", h("input", { name: "password", type: "password", required: true, autocomplete: "current-password" }),
      "It is in the user's credential file, such as admin.key."),
  ];
}

function tokenFields() {
  return field("Token", h("input", { name: "token", type: "password", required: true, autocomplete: "off" }),
    [h("code", "sherd user token NAME"), " prints one."]);
}

// Shows the form in `box`, with the error that ended the last session if there is one, and calls
// `done` with the new session.
export function showSignIn(box, ended, done) {
  const fields = h("div.stack");
  const problem = h("div", ended && failure(ended));
  const other = h("button.quiet", { type: "button" });
  const form = h("form.card.stack",
    h("div.brand", h("img", { src: "dashboard/icon.svg", alt: "" }), "sherd"), h("h1", "Sign in"),
    !window.isSecureContext && notice("warn",
      "This connection is not encrypted, so others on the network can read what you enter."),
    fields, problem, h("button.primary", "Sign in"), other);

  function choose(usesToken) {
    fill(fields, usesToken ? tokenFields() : passwordFields());
    fill(other, usesToken ? "Use a password" : "Use a token");
    other.onclick = () => choose(!usesToken);
    fields.querySelector("input").focus();
  }

  form.onsubmit = async (event) => {
    event.preventDefault();
    if (form.ariaBusy) return;
    form.ariaBusy = "true";
    fill(problem);
    try {
      await openSession(authorization(form));
      done(await get("/v1/session"));
    } catch (error) {
      fill(problem, failure(error));
    }
    form.ariaBusy = null;
  };
  fill(box, h("main.signin", form));
  choose(false);
}
