// The page's main loop: it selects the cluster, receives its events and handles clicks.

const main = document.getElementById("main"), live = document.getElementById("live"), home = document.getElementById("home"), said = document.getElementById("said");
let state = {}, stop = new AbortController();

function draw() {
  if (state.problem && !state.status && !state.all) return update(main, el("main", {}, refusal(state.problem)));
  if (state.all && !state.cluster) return update(main, el("main", {}, showOverview(state.all, document.getElementById("filter")?.value || "")));
  const s = state.status;
  if (!s) return;
  const { tone, text } = headline(s, state.local);
  document.title = `${tone === "ok" ? "" : "⚠ "}${s.cluster}: ${text}`;
  update(main, el("main", {}, showNow(s, state.local, state.sites), showAlarms(s), showTiles(s), showSites(state.sites, s.cluster), showMembers(s),
    showActivity(s, state.recording, state.period, state.pointed), showHistory(state.history)));
}

async function hear(event, value) {
  live.className = "";
  live.textContent = "live";
  state.problem = undefined;
  if (event === "member") state.local = value;
  if (event === "status") {
    const old = state.status;
    state.status = value;
    if (!old) readActivity();
    if (!old || headline(old, state.local).text !== headline(value, state.local).text) said.textContent = headline(value, state.local).text;
    if (!state.asksSites && (value.partner || value.source)) {
      state.asksSites = true;
      readSites(stop.signal);
    }
    if (old?.term !== value.term || old?.writable !== value.writable) readHistory(value.cluster);
  }
  draw();
}

// readSites polls the state of the other site at the interval at which the member checks it.
async function readSites(signal) {
  for (let none = false; !none && !signal.aborted; ) {
    try {
      const sites = await ask("sites", signal);
      if (!signal.aborted) state.sites = sites;
      draw();
    } catch (err) {
      none = err.status === 404; // this member monitors no other site
    }
    await new Promise((wake) => setTimeout(wake, 5000));
  }
}

async function readHistory(cluster) {
  try {
    const history = await ask(`${clusterPath(cluster)}/history`, stop.signal);
    if (state.cluster === cluster) state.history = history || [];
    draw();
  } catch {} // the next change triggers another read
}

// readActivity fetches the recording. Requests never overlap, so they cannot pile up at a member that hangs.
async function readActivity() {
  const reading = state, { cluster, period } = state;
  if (reading.asksActivity) return;
  reading.asksActivity = true;
  try {
    reading.recording = await ask(`${clusterPath(cluster)}/activity?window=${period}`, AbortSignal.timeout(10000));
  } catch {} // the header reports a lost connection, and the timer tries again
  reading.asksActivity = false;
  draw();
  if (reading === state && period !== state.period) readActivity();
}

// point moves the cursor of all charts to the pointer, or removes it if the pointer is elsewhere.
function point(event) {
  const box = event.target.closest?.(".plot svg")?.getBoundingClientRect();
  if (!box && state.pointed === undefined) return;
  state.pointed = box && (event.clientX - box.left) / box.width;
  draw();
}

function lost(err) {
  state.problem = err;
  live.className = "bad";
  live.textContent = err.status ? err.message : "no connection to this member: this view may be outdated";
  if (err.status === 401) logIn(open);
  draw();
}

// named returns the cluster in the URL, or nothing if the URL is malformed.
function named() {
  try {
    return decodeURIComponent(location.hash.slice(1));
  } catch {
    return "";
  }
}

// open shows the cluster that the URL names, or the overview of all clusters.
async function open() {
  stop.abort();
  stop = new AbortController();
  const signal = stop.signal;
  state = { history: [], period: "10m", cluster: named() };
  showKey();
  for (;;) {
    try {
      [access, state.all] = await Promise.all([ask("page", signal), ask("clusters", signal)]);
      if (signal.aborted) return;
      if (access.client) document.getElementById("key").textContent = `${access.client}${access.readOnly ? " (read-only)" : ""}`;
      state.problem = undefined;
      if (!state.cluster && state.all.clusters.length === 1 && !state.all.reading) state.cluster = state.all.clusters[0].cluster;
      home.hidden = !state.cluster || state.all.clusters.length < 2;
      if (state.cluster) return listen(state.cluster, signal, hear, lost);
      live.className = "";
      live.textContent = "live";
      document.title = "gausskit";
      draw();
    } catch (err) {
      if (signal.aborted) return;
      lost(err);
      if (err.status === 401) return;
    }
    await new Promise((wake) => setTimeout(wake, 2000));
    if (signal.aborted) return;
  }
}

document.addEventListener("click", (event) => {
  const target = event.target.closest("[data-do]");
  if (!target) return;
  const what = target.dataset.do;
  if (what === "token") logIn(open);
  if (what === "forget") { token.set(""); dialog.close(); open(); }
  if (what === "order") openOrder(state.status, JSON.parse(target.dataset.order), open);
  if (what === "period") { state.period = target.dataset.period; readActivity(); }
});
document.addEventListener("pointermove", point);
document.addEventListener("pointerdown", point);
document.addEventListener("input", (event) => { if (event.target.id === "filter") draw(); });
addEventListener("hashchange", () => { open(); main.focus(); });
setInterval(() => { if (state.status && !document.hidden) readActivity(); }, 2500);
open();
