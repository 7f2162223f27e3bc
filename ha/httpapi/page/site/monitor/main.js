// Routing, polling and clicks.

const main = document.getElementById("main"), live = document.getElementById("live"), said = document.getElementById("said");
const filter = { search: "", kind: "", rows: pageSize };
let state = {}, stop = new AbortController();

function draw() {
  const { section, all, cluster, history, audit, problem } = state;
  let parts = problem && [refusal(problem)];
  if (all) parts = showClusters(all, filter);
  else if (cluster) parts = [showCluster(cluster, state.move), history && showHistory(history, true), audit && showAudit(audit, true)];
  else if (section === "history" && history) parts = showHistory(history);
  else if (section === "audit" && audit) parts = showAudit(audit);
  if (!parts) return;
  update(main, el("main", {}, parts));
  const title = main.querySelector("h1")?.textContent || "gausskit monitor";
  document.title = `${main.querySelector(".now:not(.ok)") ? "⚠ " : ""}${cluster ? `${nameOf(cluster)}: ` : ""}${title}`;
  if (state.title && state.title !== title) said.textContent = title;
  state.title = title;
}

// route reads the address: "", "history", "audit" or "cluster/NAME".
function route() {
  const [, section = "", name = ""] = /^#(history|audit|cluster)(?:\/(.*))?$/.exec(location.hash) || [];
  try {
    return { section, name: decodeURIComponent(name) };
  } catch {
    return { section: "" };
  }
}

// poll keeps one field of the state current. The first poll of a view also reports the connection.
async function poll(name, path, interval, first) {
  const mine = state, signal = stop.signal;
  while (!signal.aborted) {
    try {
      const value = await ask(path, AbortSignal.any([signal, AbortSignal.timeout(15000)]));
      mine[name] = name === "cluster" ? flatten(value) : value;
      if (first) Object.assign(live, { className: "", textContent: "live" });
    } catch (err) {
      if (signal.aborted) return;
      if (first) {
        mine.problem = err;
        if (err.status === 404) mine[name] = undefined;
        Object.assign(live, { className: "bad", textContent: err.status ? err.message : "no connection to the monitor: this view may be outdated" });
        if (err.status === 401) logIn(open);
      }
      if (err.status === 401) return draw();
    }
    draw();
    await new Promise((wake) => setTimeout(wake, document.hidden ? 10000 : interval));
  }
}

function open() {
  stop.abort();
  stop = new AbortController();
  const { section, name } = route(), of = `cluster=${encodeURIComponent(name)}&limit=10`;
  state = { section };
  showKey();
  for (const a of document.querySelectorAll("nav a")) a.ariaCurrent = a.getAttribute("href") === `#${section}` ? "page" : null;
  if (section === "") poll("all", "clusters", 2000, true);
  else if (section !== "cluster") poll(section, `${section}?limit=200`, 30000, true);
  else {
    poll("cluster", clusterPath(name), 1000, true);
    poll("history", `history?${of}`, 5000);
    poll("audit", `audit?${of}`, 5000);
  }
}

document.addEventListener("click", ({ target }) => {
  const button = target.closest("[data-do]"), what = button?.dataset.do;
  if (what === "token") logIn(open);
  else if (what === "forget") { token.set(""); dialog.close(); open(); }
  else if (what === "more") { filter.rows += pageSize; draw(); }
  else if (what === "lift" && state.move?.address !== cardOf(button)) lift(cardOf(button), false);
  else if (what === "drop") drop(cardOf(button));
  else if (forms[what]) forms[what](state.cluster, JSON.parse(button.dataset.details));
  else if (state.move) drop();
});
document.addEventListener("input", ({ target }) => {
  if (target.id !== "search" && target.id !== "kind") return;
  Object.assign(filter, { [target.id]: target.value, rows: pageSize });
  draw();
});
addEventListener("hashchange", () => { open(); main.focus(); scrollTo(0, 0); });
open();
