// The replication tree of a cluster, and moving a replica with the pointer or the keyboard.

// forest arranges members under their parents. A ring is cut at its first member.
function forest({ members, primary }) {
  const known = new Set(members.map((m) => m.address)), placed = new Set();
  const children = Map.groupBy(members, (m) => m.parent);
  const node = (member) => {
    placed.add(member.address);
    return { member, below: (children.get(member.address) || []).filter((m) => !placed.has(m.address)).map(node) };
  };
  const rank = (m) => (m.address === primary ? 0 : m.role === "primary" ? 1 : 2);
  const roots = members.filter((m) => !known.has(m.parent)).sort((a, b) => rank(a) - rank(b)).map(node);
  for (const m of members) if (!placed.has(m.address)) roots.push(node(m));
  return roots;
}

// targets returns the addresses of the members that a replica can be dropped on. The plan has the final say.
function targets(cluster, address) {
  const byAddress = new Map(cluster.members.map((m) => [m.address, m]));
  const isBelow = (m) => {
    for (let i = 0; m && i < byAddress.size; i++, m = byAddress.get(m.parent)) if (m.address === address) return true;
    return false;
  };
  return cluster.members.filter((m) => !m.failure && !isBelow(m) && m.address !== byAddress.get(address)?.parent).map((m) => m.address);
}

const canMove = (c, m) => !c.manager && !m.failure && !m.group && m.role === "replica";

const failures = {
  refused: "down", unreachable: "unreachable", unresolved: "unknown host", denied: "login rejected",
  unavailable: "unavailable", foreign: "different server", "not-allowed": "not contacted",
};

function showMember(c, m, move) {
  const fact = (name, value) => value && el("div", {}, el("dt", {}, name), el("dd", {}, value));
  const badge = (text, tone) => text && el("span", { class: `badge ${tone || ""}` }, text);
  const up = !m.failure, leads = up && m.role === "primary" && m.writable && (m.address === c.primary || !!m.group);
  const movable = canMove(c, m) && targets(c, m.address).length > 0, target = move?.targets.includes(m.address);
  const lagTime = m.upstream?.lag_ns >= 1e9 ? `, ${span(m.upstream.lag_ns / 1e9)}` : "";
  const classes = ["member", !up && "down", leads && "primary", movable && "movable", target && "target", move?.address === m.address && "lifted", move?.over === m.address && "over"];
  return el("article", { class: classes.filter(Boolean).join(" "), "aria-label": `member ${m.address}`, "data-address": m.address },
    el("div", { class: "row" }, el("h3", {}, m.address),
      target && !move.pointer
        ? el("button", { type: "button", class: "grip main", "data-do": "drop", "aria-label": `Move ${move.address} under ${m.address}` }, "Move here")
        : movable && el("button", { type: "button", class: "grip", "data-do": "lift", "aria-label": `Move ${m.address}` }, "Move")),
    el("div", { class: "row badges" }, badge(c.former?.includes(m.address) ? "former primary" : m.role?.replace("-", " "), leads && "ok"), badge(failures[m.failure] || m.failure, "bad"),
      badge(up && m.synchronous && "synchronous", "ok"), badge(up && m.role === "primary" && !m.writable && "read-only", "warn"),
      badge(m.group?.role?.toLowerCase()), badge(m.ignored && "downtime", "warn")),
    el("dl", { class: "facts" },
      fact("lag", up && m.lag_text && m.lag_text + lagTime), fact("not applied", up && m.backlog_text),
      fact("link", up && m.upstream && m.upstream.state !== "streaming" && m.upstream.state),
      fact("last seen", !up && m.seen && `${ago(m.seen)} ago`), fact("version", m.version?.split(/[ -]/)[0]), fact("zone", m.zone), fact("region", m.region),
      fact("promotion", m.promotion !== "neutral" && m.promotion?.replace("-", " ")),
      fact("tags", Object.entries(m.tags || {}).map(([name, value]) => (value ? `${name}=${value}` : name)).join(", "))),
    c.problems.filter((p) => p.member === m.address).map((p) => el("p", { class: `note ${toneOf(p)}`, title: p.evidence }, titleOf(p.code))),
    el("details", { "data-key": "more" }, el("summary", {}, "Details and actions"),
      el("dl", { class: "facts" }, fact("name", m.name), fact("state", m.state), fact("received", up && m.received), fact("applied", up && m.applied), fact("error", m.error),
        fact("downtime", m.downtime && showDowntime(m.downtime))),
      el("div", { class: "do" }, memberActions(c, m))));
}

function showTree(c, move) {
  const line = (m) => (!m.replicating ? "broken" : m.synchronous ? "synchronous" : "");
  const branch = (nodes) => el("ul", {}, nodes.map(({ member, below }) =>
    el("li", { "data-key": member.address, class: line(member) }, showMember(c, member, move), below.length > 0 && branch(below))));
  const key = (kind, text) => el("span", {}, el("span", { class: `key ${kind}` }), text);
  const hint = move && !move.pointer ? `Choose the new parent of ${move.address}. Escape cancels.` : c.members.some((m) => canMove(c, m)) && "Drag a replica onto its new parent to see the plan.";
  return el("section", { "data-key": "tree" }, el("h2", {}, "Members"),
    el("p", { class: "legend" }, key("synchronous", "synchronous"), key("", "asynchronous"), key("broken", "not replicating"), hint && el("span", {}, hint)),
    el("div", { class: "topology" }, branch(forest(c))),
    showReadiness(c), el("div", { class: "do" }, clusterActions(c)));
}

// state.move is the move in progress: {address, targets, pointer, over}.
function lift(address, pointer) {
  state.move = { address, pointer, targets: targets(state.cluster, address) };
  said.textContent = `Choose the new parent of ${address}.`;
  draw();
  if (!pointer) main.querySelector("[data-do=drop]")?.focus();
}

// drop ends the move. With a parent it opens the plan; without one it cancels.
function drop(parent) {
  const { address } = state.move;
  state.move = undefined;
  draw();
  main.querySelector(`[data-address="${CSS.escape(address)}"] .grip`)?.focus({ preventScroll: true });
  if (parent) openOperation(state.cluster, { operation: "move", member: address, to: parent });
}

const cardOf = (node) => node?.closest("[data-address]")?.dataset.address;

document.addEventListener("keydown", (event) => {
  if (!state.move) return;
  if (event.key === "Escape") return drop();
  const step = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key], all = [...main.querySelectorAll("[data-do=drop]")];
  if (!step || all.length === 0) return;
  event.preventDefault();
  all.at((all.indexOf(document.activeElement) + step) % all.length).focus();
});

// A mouse drags the whole card. A finger drags only its button, so that the page still scrolls.
document.addEventListener("pointerdown", (down) => {
  const grip = down.target.closest("[data-do=lift]"), card = down.pointerType === "mouse" && down.target.closest(".movable") && !down.target.closest("details, button");
  if (down.button !== 0 || state.move || !(grip || card)) return;
  const address = cardOf(down.target), ghost = el("div", { class: "ghost" }, address), end = new AbortController();
  const on = (type, handle) => document.addEventListener(type, handle, { signal: end.signal });
  const threshold = 6, edge = 48; // pixels
  on("pointermove", ({ clientX: x, clientY: y }) => {
    if (!ghost.isConnected) {
      if (Math.hypot(x - down.clientX, y - down.clientY) < threshold) return;
      getSelection().removeAllRanges();
      document.body.append(ghost);
      document.body.classList.add("dragging");
      lift(address, true);
    }
    if (!state.move) return finish(false); // Escape was pressed
    Object.assign(ghost.style, { left: `${x}px`, top: `${y}px` });
    if (y < edge || y > innerHeight - edge) scrollBy(0, y < edge ? -12 : 12);
    const over = state.move.targets.find((t) => t === cardOf(document.elementFromPoint(x, y)));
    if (over !== state.move.over) { state.move.over = over; draw(); }
  });
  function finish(dropped) {
    end.abort();
    ghost.remove();
    document.body.classList.remove("dragging");
    if (state.move?.pointer) drop(dropped ? state.move.over : undefined);
  }
  on("pointerup", () => finish(true));
  on("pointercancel", () => finish(false));
});
