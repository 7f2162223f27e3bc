// Pure functions that interpret a status, shared by the page and its tests.

// headline returns the summary sentence at the top of the page, and its severity.
function headline(s, local) {
  const primary = s.primary, alarms = s.alarms.length;
  if (s.shadow && !s.term) return { tone: alarms ? "warn" : "ok", text: "Another HA manager controls this cluster" };
  if (s.source) {
    const main = s.source.main;
    if (!main) return { tone: "bad", text: "No member follows the other cluster" };
    return { tone: alarms ? "warn" : "ok", text: `Standby cluster: ${main} follows the other site` };
  }
  if (s.activeAlarms[0]?.code === "starting") return { tone: "warn", text: "The cluster is starting" };
  if (s.request && !s.writable) return { tone: "warn", text: `${cap(s.request.kind)}${s.request.to ? ` to ${s.request.to}` : ""}: no server accepts writes for a moment` };
  if (s.writesBlocked) return { tone: "bad", text: (primary ? `Writes are blocked on ${primary}` : "Writes are blocked: there is no primary") + unlessCutOff(s) };
  if (s.stale && !(local?.writable && local.member === primary)) return { tone: "warn", text: `The store is unreachable; the last known primary is ${primary || s.reign.holder}` };
  if (s.writable) return { tone: s.activeAlarms[0]?.severity === "critical" ? "bad" : alarms || s.pause ? "warn" : "ok", text: `${primary} accepts writes` };
  if (s.reign.holder) return { tone: "warn", text: `Primary ${s.reign.holder} has no lease; its standbys still follow it` };
  return { tone: "bad", text: "There is no primary" };
}

// otherSite describes this cluster's relation to the other site. It is empty if there is none.
function otherSite(s) {
  const silent = (of) => (of.status?.lost ? ", which is unreachable" : "");
  if (s.source?.main) {
    const { main, cluster, status, lag, lagTime } = s.source;
    if (!status?.lsn || status.lost) return `${main} has an unknown lag behind ${cluster}${silent(s.source)}`;
    return `${main} is ${volume(size(lag))}${lagTime ? ` (${lagTime})` : ""} behind ${cluster}`;
  }
  if (s.partner?.cluster) return `the cluster at the other site is ${s.partner.cluster}${silent(s.partner)}`;
  return "";
}

// size parses a byte count from the API, such as "12 MiB", and volume formats one for display.
const units = ["B", "KiB", "MiB", "GiB", "TiB"];
function size(text) {
  const [, number, unit] = /^(\d+) (\w+)$/.exec(text) || [];
  return Number(number || 0) * 1024 ** Math.max(0, units.indexOf(unit));
}
function volume(bytes) {
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Math.round((10 * bytes) / 1024 ** power) / 10} ${units[power]}`;
}

const cap = (text) => text.charAt(0).toUpperCase() + text.slice(1);

// kind returns the style in which a member is drawn.
function kind(m, s) {
  if (!m.alive || m.stale) return "down";
  if (m.role === "primary" && m.status.writable) return s.writesBlocked ? "busy" : "primary";
  if (!m.status.running) return "down";
  return m.role !== "primary" && m.status.streaming ? "standby" : "busy";
}

const kinds = { primary: "accepts writes", standby: "streaming", busy: "blocked, changing or not streaming", down: "down or unknown" };

// activity describes what a member is doing. An outdated report is never shown as current.
function activity(m, s) {
  if (!m.alive) return "its manager is not running, or cannot reach the store";
  const heard = m.silentSince ? `, last heard ${ago(m.silentSince)} ago` : "";
  if (m.former) return `cannot commit${heard}`;
  if (m.stale) return `state unknown${heard}`;
  if (!m.status.running && s.pause?.stopped) return "stopped";
  if (m.status.state !== m.role && m.status.state !== "standby") return m.status.state;
  if (!m.status.running) return "its server is not running";
  if (m.role === "primary") return kind(m, s) === "primary" ? kinds.primary : "writes are blocked";
  return m.status.streaming ? `streaming${m.status.upstream ? ` from ${m.status.upstream}` : ""}` : "not streaming";
}

const isCurrent = (m) => m.alive && !m.stale;
const hasLag = (m, s) => m.name !== s.primary && kind(m, s) !== "down" && position(m.status.applied) > 0;

// isSynchronous reports whether a standby is streaming and can confirm the primary's commits.
const isSynchronous = (m, s) => kind(m, s) === "standby" && (s.rules || []).some((r) => r.primary === s.reign.holder && r.k > 0 && r.members?.includes(m.name));

// position converts a WAL position such as "3/A4000000" to a number of bytes.
const position = (lsn) => lsn.split("/").reduce((high, low) => high * 2 ** 32 + parseInt(low, 16), 0);

// replayLag returns how many bytes of the primary's WAL a standby has not replayed.
const replayLag = (m) => size(m.lag) + Math.max(0, position(m.status.lsn) - position(m.status.applied));

const connections = (usage) => usage?.maxConnections && `${usage.connections || 0} of ${usage.maxConnections}`;
const count = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;

// forest arranges the members by their upstreams: roots first, starting with the primary.
function forest(s) {
  const names = new Set(s.members.map((m) => m.name)), below = new Map([["", []]]);
  for (const m of s.members) {
    const up = m.name !== s.primary && names.has(m.status.upstream) && m.status.upstream !== m.name ? m.status.upstream : "";
    below.set(up, [...(below.get(up) || []), m]);
  }
  const seen = new Set();
  const grow = (m) => {
    seen.add(m.name);
    return { member: m, below: (below.get(m.name) || []).filter((c) => !seen.has(c.name)).map(grow) };
  };
  const roots = below.get("").sort((a, b) => (b.name === s.primary) - (a.name === s.primary)).map(grow);
  for (const m of s.members) if (!seen.has(m.name)) roots.push(grow(m)); // their upstreams form a cycle
  return roots;
}

// A server that does not report may still commit.
function unlessCutOff(s) {
  const condition = s.activeAlarms.find((a) => a.unless)?.unless;
  return condition ? `, unless ${condition}` : "";
}
