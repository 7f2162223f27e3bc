// The tiles below the headline. Each function returns a tile's value, its explanation and its tone.

function showTiles(s) {
  const primary = s.members.find((m) => m.name === s.primary && isCurrent(m))?.status;
  const ofPrimary = (tile) => (primary?.usage?.known ? tile(s, primary.usage, primary.backlog || {}) : ["–", "not reported by a primary"]);
  const tiles = {
    "Synchronous standbys": syncTile(s), "Replay lag": lagTile(s), "WAL archive": ofPrimary(archiveTile),
    "Replication slots": ofPrimary(slotsTile), Connections: ofPrimary(connectionsTile), Version: versionTile(s),
  };
  return el("dl", { class: "tiles" }, Object.entries(tiles).map(([name, [value, detail, tone]]) =>
    el("div", { class: `panel ${tone || ""}`, "data-key": name }, el("dt", {}, name), el("dd", { class: "value" }, value), el("dd", {}, detail))));
}

const primaryHas = (s, code) => s.activeAlarms.some((a) => a.code === code && a.member === s.primary);

function syncTile(s) {
  if (s.group) return ["Majority", "the DCF group confirms each commit"];
  if (s.members.some((m) => m.status.storage)) return ["Not needed", "the members share their storage"];
  if (s.source) return ["–", "a standby cluster has no commits"];
  if (!s.term) return ["–", "gausskit has not chosen a primary"];
  const wanted = s.settings.durability?.k;
  if (!wanted) return ["None", "a failover can lose recent commits"];
  const names = s.members.filter((m) => isSynchronous(m, s)).map((m) => m.name), value = names.join(", ") || "None";
  if (s.degraded) return [value, `degraded to ${s.degraded.k} of ${count(s.degraded.want, "required standby")}`, "warn"];
  if (names.length < wanted) return [value, `a commit needs ${count(wanted, "standby")}`, "bad"];
  return [value, `each commit is confirmed by ${count(wanted, "standby")}`];
}

function lagTile(s) {
  const [worst] = s.members.filter((m) => hasLag(m, s)).sort((a, b) => replayLag(b) - replayLag(a));
  if (!worst) return ["–", "no standby reports its position"];
  const behind = replayLag(worst);
  return [volume(behind), behind ? `${worst.name} is furthest behind` : "running standbys have caught up", worst.status.lags && "warn"];
}

function archiveTile(s, usage, backlog) {
  if (!usage.archiving) return ["Off", "the primary does not archive WAL"];
  const waiting = `${count(backlog.archiveFiles || 0, "file")} waiting`;
  return primaryHas(s, "archive-failing") ? ["Failing", waiting, "warn"] : ["On", waiting];
}

function slotsTile(s, usage, backlog) {
  if (!usage.slots) return ["None", "no slot holds WAL"];
  return [`${usage.slots - (usage.inactiveSlots || 0)} of ${usage.slots} active`,
    usage.oldestSlot ? `${usage.oldestSlot} holds ${volume(size(backlog.slotBytes))}` : "no slot holds WAL", primaryHas(s, "slot-retention") && "warn"];
}

function connectionsTile(s, usage) {
  if (!usage.maxConnections) return ["–", "not reported by this database"];
  return [connections(usage), `in use on ${s.primary}`, primaryHas(s, "connections-full") && "warn"];
}

function versionTile(s) {
  const distinct = (field) => [...new Set(s.members.map((m) => m.status[field]).filter(Boolean))];
  const servers = distinct("serverVersion"), mixed = servers.length > 1 || distinct("managerVersion").length > 1;
  if (mixed) return [servers.join(", ") || "–", `members run different ${servers.length > 1 ? "database" : "gausskit"} versions`, "warn"];
  return [servers[0] || "–", distinct("serverProduct")[0] || "not reported"];
}
