// Keeps the open page true: takes changes from the stream, and says when none can be had.
(() => {
  const SILENT = 12_000; // the server says something every five seconds
  const $ = (selector) => document.querySelector(selector);
  const icon = $("link[rel=icon]");
  const fresh = { title: document.title, icon: icon.href };
  let source, heardAt = Date.now(), triedAt = 0;

  // Changes only what differs, so that focus, selection and scrolling stay.
  const patch = (old, now) => {
    if (old.isEqualNode(now)) return;
    if (old.nodeType === 3) old.data = now.data;
    else {
      for (const { name } of [...old.attributes]) {
        if (!now.hasAttribute(name) && name !== "open") old.removeAttribute(name);
      }
      for (const { name, value } of now.attributes) {
        if (name !== "open" && old.getAttribute(name) !== value) old.setAttribute(name, value);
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

  const hear = ({ data }) => {
    const said = JSON.parse(data);
    heardAt = Date.now();
    if (said.version && said.version !== document.body.dataset.version) return location.reload();
    $("#made time").textContent = said.time;
    if (said.main) {
      patchChildren($("main"), new DOMParser().parseFromString(said.main, "text/html").body);
      document.body.className = said.state;
      Object.assign(fresh, { title: said.title, icon: said.icon });
    }
    show();
  };
  const show = () => {
    const silent = Date.now() - heardAt;
    const isStale = silent > SILENT;
    const note = $("#stale");
    if (isStale) {
      const since = $("#made time").textContent;
      const seconds = Math.round(silent / 1000);
      const age = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
      // Only the first part is read aloud, and only once.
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
    source.addEventListener("status", hear);
    source.addEventListener("alive", hear);
  };
  setInterval(() => {
    show();
    // A browser does not notice a server that has lost its power, nor tries again after a refusal.
    const isOver = source.readyState === 2 || Date.now() - heardAt > SILENT;
    if (isOver && Date.now() - triedAt > SILENT / 2) connect();
  }, 1000);
  $("#promises")?.removeAttribute("open");
  connect();
})();
