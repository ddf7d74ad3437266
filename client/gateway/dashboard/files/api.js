// Requests to the gateway's HTTP API, with the token of the user's session. The token is kept for
// this tab only, and is never a cookie, so no other page can make the browser send it. The password
// is not kept at all, because a browser copies a tab's storage along with the tab.

const SECRET = "sherd.authorization";
// It changes in the local storage at each sign-out. A tab remembers the value that it signed in under.
const SIGN_OUT = "sherd.sign-out";
const TIMEOUT_MS = 60000;

// It fires "refused", with the ApiError as `detail`, when the gateway answers 401 or another tab
// has signed out.
export const events = new EventTarget();

export class ApiError extends Error {
  constructor(status, code, message) {
    super(message);
    this.status = status; // 0 if there was no reply
    this.code = code;
    // A refusal of the request itself, or a lost value, stays as it is however often one asks.
    this.isPermanent = (status >= 400 && status < 500 && ![408, 429].includes(status)) || code === "LOST";
  }
}

export function forgetSession() {
  sessionStorage.removeItem(SECRET);
  sessionStorage.removeItem(SIGN_OUT);
}

export function hasAuthorization() {
  return sessionStorage.getItem(SECRET) !== null;
}

// "?a=1&b=2" without the members that are null, undefined or empty, or "" if none is left.
export function queryString(query) {
  const pairs = Object.entries(query ?? {}).filter(([, value]) => (value ?? "") !== "");
  return pairs.length > 0 ? `?${new URLSearchParams(pairs)}` : "";
}

async function errorOf(response) {
  const error = (await response.json().catch(() => null))?.error;
  return new ApiError(response.status, error?.code ?? "HTTP",
    error?.message ?? `the gateway answered with status ${response.status}`);
}

// Returns the Response if its status is 2xx, and throws an ApiError otherwise.
export async function request(method, path, { query, json, body, headers, signal, timeoutMs, keepalive } = {}) {
  const authorization = sessionStorage.getItem(SECRET);
  const timeout = AbortSignal.timeout(timeoutMs ?? TIMEOUT_MS);
  let response;
  try {
    // The path is relative, so that a proxy may serve the gateway under a prefix.
    response = await fetch(`.${path}${queryString(query)}`, {
      method,
      body: json === undefined ? body : JSON.stringify(json),
      headers: {
        ...(json !== undefined && { "Content-Type": "application/json" }),
        ...(authorization && { Authorization: authorization }),
        ...headers,
      },
      cache: "no-store",
      keepalive,
      signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
    });
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new ApiError(0, "UNREACHABLE", method === "GET" ? "the gateway does not answer"
      : "the gateway did not answer, so the request may or may not have taken effect");
  }
  if (response.ok) return response;
  const error = await errorOf(response);
  if (error.status === 401 && authorization === sessionStorage.getItem(SECRET)) {
    events.dispatchEvent(new CustomEvent("refused", { detail: error }));
  }
  throw error;
}

// Like request(), but returns the reply's JSON, or null if it has no body.
export async function call(method, path, options) {
  const text = await (await request(method, path, options)).text();
  return text === "" ? null : JSON.parse(text);
}

export function get(path, options) {
  return call("GET", path, options);
}

// Exchanges an Authorization header for a session at the gateway.
export async function openSession(header) {
  const { token } = await call("POST", "/v1/session", { headers: { Authorization: header } });
  sessionStorage.setItem(SECRET, `Bearer ${token}`);
  sessionStorage.setItem(SIGN_OUT, localStorage.getItem(SIGN_OUT) ?? "");
}

// Forgets the token at once, and throws if the gateway may still accept it.
async function endSession() {
  const ending = request("DELETE", "/v1/session", { keepalive: true });
  forgetSession();
  await ending.catch((error) => {
    if (error.status !== 401) throw error;
  });
}

export function endAllSessions() {
  localStorage.setItem(SIGN_OUT, `${Date.now()} ${Math.random()}`);
  return endSession();
}

// A tab that was not running at a sign-out, such as one that is restored, learns of it as it starts.
export function followSignOut() {
  const latest = localStorage.getItem(SIGN_OUT) ?? "";
  if (!hasAuthorization() || sessionStorage.getItem(SIGN_OUT) === latest) return;
  endSession().catch(() => {}); // The tab that signed out tells the user if the gateway is gone.
  const error = new ApiError(401, "UNAUTHORIZED", "you have signed out in another tab");
  events.dispatchEvent(new CustomEvent("refused", { detail: error }));
}
