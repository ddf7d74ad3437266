// What a page's render() is given. It lasts until the user goes elsewhere or signs out.

import { get } from "./api.js";
import { h, update } from "./dom.js";
import { failure, loading, notice } from "./ui.js";

const SLOW_MS = 8000;

export class Page {
  #leave = new AbortController();

  constructor(root, params, session) {
    this.root = root;
    this.params = params; // the URLSearchParams of its address
    this.session = session; // the reply of GET /v1/session
    this.signal = this.#leave.signal;
    this.hasUnsavedWork = () => false; // A page may replace it. Leaving asks first then.
  }

  close() {
    this.#leave.abort();
  }

  // A GET that ends with the page.
  get(path, query) {
    return get(path, { query, signal: this.signal });
  }

  // Keeps `box` up to date with what `produce` resolves to, by update(). It rests while the tab is
  // hidden. After an error, or while a reply is overdue, the last content stays, dimmed, below a
  // message. Returns a function that refreshes at once.
  live(box, intervalMs, produce) {
    const problem = h("div.problem");
    const content = h("div.stack", loading());
    let timer;
    let latest = 0;
    let hasContent = false;

    const refresh = async () => {
      const turn = ++latest;
      clearTimeout(timer);
      if (this.signal.aborted || (document.hidden && hasContent)) return;
      timer = setTimeout(() => {
        update(problem, notice("warn", "The gateway is slow to answer."));
        content.classList.add("stale");
      }, SLOW_MS);
      const { fresh, error } = await produce().then((fresh) => ({ fresh }), (error) => ({ error }));
      if (this.signal.aborted || turn !== latest) return;
      clearTimeout(timer);
      update(problem, error && failure(error, refresh));
      if (!error || !hasContent) update(content, fresh);
      hasContent ||= !error;
      content.classList.toggle("stale", !!error);
      timer = setTimeout(refresh, intervalMs);
    };

    box.append(problem, content);
    document.addEventListener("visibilitychange", refresh, { signal: this.signal });
    refresh();
    return refresh;
  }
}
