// Renders a cluster. Each button names its request in data-do, and main.js handles all clicks in
// one place.

// access is the response of api/v1/page. No operation is offered until it has been read.
let access = { readOnly: true, reasons: {} };

const describe = (reason) => access.reasons[reason] || reason;
const button = (text, order) => !access.readOnly && el("button", { type: "button", "data-do": "order", "data-order": JSON.stringify(order) }, text);

function showNow(s, local, sites) {
  const { tone, text } = headline(s, local), reign = s.reign;
  const facts = [];
  const first = s.activeAlarms[0];
  if (s.writesBlocked && first.since) facts.push(`Blocked for ${ago(first.since)}`);
  if (s.primary && reign.wall) facts.push(`${s.primary} has been ${s.source ? "main standby" : "primary"} for ${ago(reign.wall)}, in term ${s.term}`);
  if (otherSite(s)) facts.push(otherSite(s));
  const calm = s.stale ? "The last known status has no alarms." : sites?.alarms.length ? "This cluster has no alarms." : "There are no alarms.";
  const store = local?.storeProblem || s.stale;
  return el("section", { class: `now ${tone}` },
    el("div", {}, el("p", { class: "quiet small" }, `Cluster ${s.cluster}`), el("h1", {}, text),
      el("p", {}, facts.length > 0 && `${facts.join("; ")}. `, s.alarms.length === 0 && calm)),
    !access.readOnly && el("div", { class: "do" },
      s.writable ? button("Switch over…", { kind: "switchover" }) : button("Fail over…", { kind: "failover" }),
      !s.pause && button("Pause automatic changes…", { kind: "pause" })),
    store && el("p", { class: "note warn" }, `The store is unavailable. This is the last state known to ${local?.member || "this member"}. ${local?.writable ? "It still accepts writes. " : ""}${store}`),
    s.pause && el("p", { class: "note warn" }, `Automatic role changes were paused by ${s.pause.by || "an operator"}: ${s.pause.reason} `, s.pause.until ? el("span", {}, "until ", when(s.pause.until)) : "",
      el("span", { class: "do" }, button("Resume…", { kind: "resume" }))),
    s.scheduled && el("p", { class: "note warn" }, `A switchover${s.scheduled.to ? ` to ${s.scheduled.to}` : ""} is scheduled for `, when(s.scheduled.notBefore), el("span", { class: "do" }, button("Cancel it…", { kind: "cancel" }))));
}

// acceptedText returns the alarm's text, or says that the acceptance covers no current alarm.
function acceptedText(s, a) {
  const same = (alarm) => alarm.code === a.code && (alarm.member === a.member || (!a.member && alarm.member === s.primary));
  if (s.acceptedAlarms?.some(same)) return a.text;
  return `${a.code}${a.member ? ` on ${a.member}` : ""}: ${s.activeAlarms.some(same) ? "accepted only for an earlier outage or cause" : "not raised now"}`;
}

function showAccepted(s) {
  return s.accepted?.length > 0 && el("div", {}, el("h2", {}, count(s.accepted.length, "accepted alarm")),
    el("ul", { class: "alarms" }, s.accepted.map((a) => el("li", { class: "note plain" },
      el("strong", {}, acceptedText(s, a)),
      el("p", { class: "quiet" }, `${a.code}, accepted by ${a.by}, `, when(a.wall), `: ${a.reason}`)))));
}

function showAlarms(s) {
  if (s.alarms.length === 0) return el("section", {}, showAccepted(s));
  return el("section", {}, el("h2", {}, count(s.alarms.length, "alarm")),
    el("ul", { class: "alarms" }, s.activeAlarms.map((alarm, i) => el("li", { class: `note ${alarm.severity === "critical" ? "bad" : "warn"}` },
      el("strong", {}, alarm.text),
      el("p", { class: "quiet" }, `${alarm.severity}, ${alarm.code}`, alarm.since && el("span", {}, ", since ", when(alarm.since))),
      s.remedies?.[i] && el("p", {}, s.remedies[i]),
      alarm.code === "approval-needed" && el("span", { class: "do" }, button("Approve the failover…", { kind: "approve" }))))),
    showAccepted(s));
}

// showSites renders the monitor's latest view of both sites: which accepts writes, what a failover
// would lose, and any problems between them.
function showSites(x, own) {
  if (!x?.sites.some((s) => s.cluster === own)) return el("section", {});
  const site = (s) => {
    const alive = (s.members || []).filter((m) => m.seen && !m.stopped).length, fact = (name, value) => el("div", {}, el("dt", {}, name), el("dd", {}, value));
    return el("article", { class: `member ${s.unseen ? "down" : s.writable ? "primary" : ""}`, "aria-label": `site ${s.cluster}`, "data-key": s.cluster },
      el("div", { class: "row" }, el("h3", {}, s.cluster), el("span", { class: `badge ${s.unseen ? "bad" : s.writable ? "ok" : ""}` }, s.unseen ? "not seen" : s.role || "unknown"),
        !s.unseen && el("span", { class: "quiet small" }, !s.writable ? "accepts no writes" : s.blocked ? "writes are blocked" : "accepts writes")),
      !s.unseen && el("dl", { class: "facts" }, fact("servers", `${alive} of ${s.members?.length || 0}`), fact("position", s.end)));
  };
  const measure = (key, text, m, target, bytes) => {
    const part = Math.max(target ? m.time / target : 0, bytes?.part || 0), wanted = [target && span(target / 1e9), bytes?.text].filter(Boolean).join(", ");
    return el("div", { class: `measure ${part > 1 ? "bad" : "ok"}`, "data-key": key }, el("p", {}, text, wanted && el("span", { class: "quiet" }, ` The target is ${wanted}.`)),
      wanted && el("div", { class: "lane", "aria-hidden": "true" }, el("i", { style: { width: `${Math.min(100, 100 * part)}%` } })));
  };
  const alarms = x.alarms.map((alarm, i) => ({ alarm, todo: x.remedies[i] })).filter((a) => !a.alarm.startsWith(`${own}: `)); // those are shown above
  const old = Date.now() - moment(x.at) > 30e3;
  return el("section", {}, el("h2", {}, "Two sites"),
    old && el("p", { class: "note warn" }, "Last updated at ", when(x.at), "."),
    el("div", { class: "sites" }, x.sites.map(site)),
    x.standby && (x.rpo.known
      ? measure("rpo", `A failover to ${x.standby} would lose ${x.rpo.least ? "at least " : ""}${volume(size(x.rpo.bytes))} of WAL${x.safe ? `, none of it older than ${span(x.rpo.time / 1e9)}` : ""}.`, x.rpo, x.targets?.rpo,
        x.targets?.rpoBytes && { text: x.targets.rpoBytes, part: size(x.rpo.bytes) / size(x.targets.rpoBytes) })
      : el("p", { "data-key": "rpo" }, `What a failover to ${x.standby} would lose is not known.`)),
    x.standby && x.rto.known && measure("rto", size(x.rto.bytes) ? `${x.standby} must first replay ${volume(size(x.rto.bytes))}, which has been pending for ${span(x.rto.time / 1e9)}.` : `${x.standby} has replayed all WAL that it has received.`,
      x.rto, x.targets?.rto),
    x.task && el("p", { class: "note warn" }, `In progress: ${x.task.name}${x.task.of ? `, ${x.task.done} of ${x.task.of} steps are done` : ""}.`),
    alarms.length > 0 && el("ul", { class: "alarms" }, alarms.map((a) => el("li", { class: "note warn" }, el("strong", {}, a.alarm), a.todo && el("p", {}, a.todo)))));
}

function showMember(s, m) {
  const st = m.status, k = kind(m, s), current = isCurrent(m), primary = m.name === s.primary;
  const fact = (name, value) => el("div", { class: !value && "none" }, el("dt", {}, name), el("dd", { title: value }, value || "–"));
  const hindered = !primary && m.against && !st.unfit; // the problem of an unfit server is shown instead
  const remarks = [
    current && hindered && `Cannot become primary: ${describe(m.against)}.`,
    m.downtime && `In downtime: ${m.downtime.reason}.`, m.order && `In progress: ${m.order.kind}.`,
  ].filter(Boolean);
  const tone = { primary: "ok", standby: "", busy: "warn", down: "bad" }[k];
  const orders = [];
  if (!primary && current) orders.push(button("Make it primary…", { kind: s.writable ? "switchover" : "failover", to: m.name }));
  if (m.alive) orders.push(button("Restart…", { kind: "restart", member: m.name, primary, force: true }));
  if (!primary && m.alive) orders.push(button("Copy again…", { kind: "reinit", member: m.name }));
  orders.push(m.downtime ? button("End downtime…", { kind: "end downtime", member: m.name }) : button("Downtime…", { kind: "downtime", member: m.name }));
  if (!m.alive) orders.push(button("Remove…", { kind: "remove", member: m.name }));
  return el("article", { class: `member ${k}`, "aria-label": `member ${m.name}` },
    el("div", {},
      el("div", { class: "row" }, el("h3", {}, m.name), el("span", { class: `badge ${tone}` }, m.former ? "former primary" : m.role),
        isSynchronous(m, s) && el("span", { class: "badge sync" }, "synchronous"),
        current && m.guard === "armed" && el("span", { class: "badge" }, "watchdog armed"),
        st.pendingRestart && el("span", { class: "badge warn" }, "restart pending")),
      el("p", { class: "quiet small" }, [st.address, st.tags?.zone && `zone ${st.tags.zone}`, activity(m, s)].filter(Boolean).join(" · "))),
    el("dl", { class: "facts" },
      fact("Receive lag", hasLag(m, s) && volume(size(m.lag))), fact("Replay lag", hasLag(m, s) && volume(replayLag(m))),
      fact(current ? "WAL position" : "Last position", position(st.lsn) > 0 && st.lsn), fact("Timeline", st.timeline),
      fact("Connections", current && connections(st.usage)), fact(st.serverProduct || "Database", st.serverVersion), fact("gausskit", st.managerVersion)),
    el("div", {}, // always present, so that the open list of actions below keeps its position
      current && st.copy && showCopy(st.copy),
      remarks.length > 0 && el("p", { class: "small" }, remarks.join(" ")),
      current && st.problem && el("p", { class: "note warn small" }, st.problem)),
    !access.readOnly && el("details", { "data-key": m.name }, el("summary", {}, `Actions for ${m.name}`), el("div", { class: "do" }, orders)));
}

function showCopy(copy) {
  const done = size(copy.done), total = size(copy.total), percent = Math.floor((100 * done) / total);
  return el("div", { class: "measure copy" },
    el("p", { class: "small" }, `Copying data: ${percent}% (${volume(done)} of ${volume(total)})${copy.remaining ? `, about ${copy.remaining} left` : ""}`),
    el("div", { class: "lane", "aria-hidden": "true" }, el("i", { style: { width: `${percent}%` } })));
}

function showMembers(s) {
  const branch = (nodes) => el("ul", { class: "tree" }, nodes.map((n) => el("li", { "data-key": n.member.name }, showMember(s, n.member), n.below.length > 0 && branch(n.below))));
  return el("section", {}, el("h2", {}, "Members"), branch(forest(s)));
}

function showHistory(history) {
  if (!history.length) return el("section", {});
  const parts = ["detected", "decided", "promoted"];
  const total = (t) => parts.reduce((sum, p) => sum + (t.phases?.[p] || 0), 0) / 1e9;
  const longest = Math.max(...history.map(total), 0.001);
  const bar = (t) => el("div", { class: "bar", "aria-hidden": "true", title: parts.map((p) => `${p} ${span((t.phases[p] || 0) / 1e9)}`).join(", ") },
    parts.map((p) => t.phases[p] && el("i", { class: p, style: { width: `${(100 * t.phases[p]) / 1e9 / longest}%` } })).filter(Boolean));
  const columns = Object.entries({
    Time: (t) => t.wall && when(t.wall),
    Primary: (t) => [t.former, t.holder].filter(Boolean).join(" → "),
    Cause: (t) => [t.cause, t.why, t.actor && `by ${t.actor}`].filter(Boolean).join(", "),
    "Data lost": (t) => (t.loss?.kind === "safe" ? "nothing" : [t.loss?.kind, t.loss?.bytes].filter(Boolean).join(" ")),
    Duration: (t) => total(t) > 0 && [span(total(t)), bar(t)],
  });
  return el("section", { class: "history" }, el("h2", {}, "Changes of primary"), el("div", { class: "panel wide" },
    el("table", {},
      el("thead", {}, el("tr", {}, columns.map(([name]) => el("th", { scope: "col" }, name)))),
      el("tbody", {}, history.toReversed().slice(0, 20).map((t) => el("tr", { "data-key": t.term },
        columns.map(([name, cell]) => el("td", { "data-label": name }, cell(t) || "–")))))),
    el("p", { class: "legend" }, [["detected", "detecting the failure, or stopping the old primary"], ["decided", "choosing the new primary"], ["promoted", "promoting its server"]]
      .map(([p, text]) => el("span", {}, el("span", { class: "lane" }, el("i", { class: p })), text)))));
}

// showOverview renders the table of all clusters, those with problems first.
function showOverview(all, filter) {
  const bad = (c) => (c.problem || c.writesBlocked || !c.writable ? 2 : c.alarms.length ? 1 : 0);
  const shown = all.clusters.filter((c) => `${c.cluster} ${c.primary} ${c.alarms.join(" ")}`.toLowerCase().includes(filter.toLowerCase()))
    .sort((a, b) => bad(b) - bad(a) || a.cluster.localeCompare(b.cluster, undefined, { numeric: true }));
  const down = all.clusters.filter((c) => bad(c) === 2).length, alarmed = all.clusters.filter((c) => bad(c) === 1).length;
  const tone = down ? "bad" : alarmed ? "warn" : "ok";
  const words = down ? `${down} of ${all.clusters.length} clusters accept no writes` : alarmed ? `All accept writes, ${alarmed} of ${all.clusters.length} have alarms` : `All ${all.clusters.length} clusters are healthy`;
  return [
    el("section", { class: `now ${tone}` }, el("h1", {}, words), all.problem && el("p", { class: "note warn" }, all.problem), all.reading && el("p", {}, "Some clusters are still loading.")),
    el("label", {}, "Show clusters, members or alarms with", el("input", { id: "filter", type: "search", autocomplete: "off" })),
    el("div", { class: "wide" }, el("table", {},
      el("thead", {}, el("tr", {}, ["Cluster", "Primary", "Members", "Alarms"].map((h) => el("th", { scope: "col" }, h)))),
      el("tbody", {}, shown.slice(0, 200).map((c) => el("tr", { "data-key": c.cluster, class: ["", "trouble warn", "trouble bad"][bad(c)] },
        el("td", {}, el("a", { href: `#${encodeURIComponent(c.cluster)}` }, c.cluster)), el("td", {}, c.primary ? `${c.primary}${c.writable && !c.writesBlocked ? "" : ", writes are blocked"}` : "none"),
        el("td", {}, `${c.alive} of ${c.members}`), el("td", {}, c.problem || c.alarms.join("; "), c.paused && " (paused)")))))),
    shown.length > 200 && el("p", { class: "quiet" }, `${shown.length - 200} more: type part of a name to filter.`),
  ];
}
