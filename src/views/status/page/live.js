// Updates the page from the server's event stream, and marks it as stale if the stream stops.
(() => {
  const STALE_AFTER = 12_000; // the server sends an event every five seconds
  const $ = (selector) => document.querySelector(selector);
  const icon = $("link[rel=icon]");
  const fresh = { title: document.title, icon: icon.href };
  let source, receivedAt = Date.now(), triedAt = 0;

  // Updates only the DOM nodes that differ, which preserves focus, selection and scrolling.
  const patch = (old, now) => {
    if (old.isEqualNode(now)) return;
    if (old.nodeType === 3) old.data = now.data;
    else {
      for (const { name } of [...old.attributes]) {
        if (!now.hasAttribute(name)) old.removeAttribute(name);
      }
      for (const { name, value } of now.attributes) {
        if (old.getAttribute(name) !== value) old.setAttribute(name, value);
      }
      patchChildren(old, now);
    }
  };
  const patchChildren = (old, now) => {
    let at = old.firstChild;
    for (const child of [...now.childNodes]) {
      const known = child.id && [...old.children].find(({ id }) => id === child.id);
      while (known && at !== known && at) at = remove(at);
      if (at && at.nodeName === child.nodeName && (at.id || "") === (child.id || "")) {
        patch(at, child);
        at = at.nextSibling;
      } else old.insertBefore(child, at);
    }
    while (at) at = remove(at);
  };
  const remove = (node) => {
    const next = node.nextSibling;
    node.remove();
    return next;
  };

  // The reader's choice for each fold outlasts updates in which the fold is absent.
  const isOpen = new Map();
  const restoreFolds = (root) => {
    for (const fold of root.querySelectorAll("details")) fold.open = isOpen.get(fold.id) ?? false;
  };

  const receive = ({ data }) => {
    const update = JSON.parse(data);
    receivedAt = Date.now();
    if (update.version && update.version !== document.body.dataset.version) {
      return location.reload();
    }
    $("#made time").textContent = update.time;
    if (update.main) {
      const { body } = new DOMParser().parseFromString(update.main, "text/html");
      for (const { id, open } of document.querySelectorAll("details")) isOpen.set(id, open);
      restoreFolds(body);
      patchChildren($("main"), body);
      document.body.className = `is-${update.state}`;
      Object.assign(fresh, { title: update.title, icon: update.icon });
    }
    show();
  };
  const show = () => {
    const elapsed = Date.now() - receivedAt;
    const isStale = elapsed > STALE_AFTER;
    const note = $("#stale");
    if (isStale) {
      const since = $("#made time").textContent;
      const seconds = Math.round(elapsed / 1000);
      const age = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
      // Screen readers announce each change of the first element, so it omits the age.
      const text = `STALE: no update since ${since}.`;
      if (note.children[0].textContent !== text) note.children[0].textContent = text;
      note.children[1].textContent = `The status below is ${age} old.`;
    }
    if (note.hidden === isStale) {
      note.hidden = !isStale;
      document.documentElement.classList.toggle("stale", isStale);
    }
    const title = isStale ? `STALE: ${fresh.title}` : fresh.title;
    if (document.title !== title) document.title = title;
    const shown = isStale ? GREY : fresh.icon;
    if (icon.href !== shown) icon.href = shown;
  };
  const GREY = "data:image/svg+xml," + encodeURIComponent(
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><path fill="none" ' +
      'stroke="#888" stroke-width="3" stroke-dasharray="4 3" d="M8 2a6 6 0 1 0 .1 0"/></svg>',
  );
  const connect = () => {
    triedAt = Date.now();
    source?.close();
    source = new EventSource("api/v1/stream");
    source.addEventListener("status", receive);
    source.addEventListener("alive", receive);
  };
  setInterval(() => {
    show();
    // EventSource neither detects a server's power loss nor reconnects after an HTTP error.
    const isLost = source.readyState === 2 || Date.now() - receivedAt > STALE_AFTER;
    if (isLost && Date.now() - triedAt > STALE_AFTER / 2) connect();
  }, 1000);
  restoreFolds(document);
  connect();
})();
