// Renders a cluster. Each button names its request in data-do, and main.js handles all clicks in
// one place.

const button = (text, order, props) => el("button", { type: "button", "data-do": "order", "data-order": JSON.stringify(order), ...props }, text);

function showNow(s, local) {
  const { tone, text } = headline(s, local), reign = s.reign;
  const facts = [];
  const first = s.activeAlarms[0];
  if (s.writesBlocked && first.since) facts.push(`Blocked for ${ago(first.since)}`);
  if (s.primary && reign.wall) facts.push(`${s.primary} has been primary for ${ago(reign.wall)}, in term ${s.term}`);
  const confirm = s.settings.durability?.k;
  if (s.writable && !s.writesBlocked) facts.push(s.degraded ? `commits are confirmed by ${s.degraded.k} of ${s.degraded.want} required standbys` : confirm ? `each commit is confirmed by ${confirm} ${confirm === 1 ? "standby" : "standbys"}` : "commits wait for no standby");
  if (otherSite(s)) facts.push(otherSite(s));
  const store = local?.storeProblem || s.stale;
  return el("section", { class: `now ${tone}` },
    el("p", { class: "quiet" }, s.cluster),
    el("h1", {}, text),
    facts.length > 0 && el("p", {}, `${facts.join("; ")}.`),
    store && el("p", { class: "note warn" }, `The store is unavailable. This is the last state known to ${local?.member || "this member"}. ${local?.writable ? "It still accepts writes. " : ""}${store}`),
    s.pause && el("p", { class: "note warn" }, `Automatic role changes were paused by ${s.pause.by || "an operator"}: ${s.pause.reason} `, s.pause.until ? el("span", {}, "until ", when(s.pause.until)) : "",
      el("span", { class: "do" }, button("Resume…", { kind: "resume" }))),
    s.scheduled && el("p", { class: "note warn" }, `A switchover${s.scheduled.to ? ` to ${s.scheduled.to}` : ""} is planned for `, when(s.scheduled.notBefore), el("span", { class: "do" }, button("Cancel it…", { kind: "cancel" }))));
}

function showAlarms(s, sites) {
  if (s.alarms.length === 0) {
    const calm = s.stale ? "No alarms in the last known status" : s.pause ? "No alarms, but automatic failover is paused" : sites?.alarms.length ? `Nothing is wrong in ${s.cluster}` : "Nothing is wrong";
    return el("section", {}, el("h2", {}, calm));
  }
  return el("section", {}, el("h2", {}, s.alarms.length === 1 ? "What is wrong" : `What is wrong (${s.alarms.length})`),
    el("ul", { class: "alarms" }, s.activeAlarms.map((alarm, i) => el("li", { class: `note ${alarm.severity === "critical" ? "bad" : "warn"}` },
      el("strong", {}, alarm.text),
      el("p", { class: "small" }, `${alarm.severity}, ${alarm.code}`, alarm.since && el("span", {}, ", since ", when(alarm.since))),
      s.remedies?.[i] && el("p", {}, s.remedies[i]),
      alarm.code === "approval-needed" && el("span", { class: "do" }, button("Approve the failover…", { kind: "approve" }))))));
}

// showSites renders the monitor's latest view of both sites: which accepts writes, what a failover
// would lose, and any problems between them.
function showSites(x, own) {
  if (!x?.sites.some((s) => s.cluster === own)) return el("section", {});
  const site = (s) => {
    const alive = (s.members || []).filter((m) => m.seen).length, fact = (name, value) => el("div", {}, el("dt", {}, name), el("dd", {}, value));
    return el("article", { class: `member ${s.unseen ? "down" : s.writable ? "primary" : ""}`, "aria-label": `site ${s.cluster}`, "data-key": s.cluster },
      el("div", { class: "row" }, el("h3", {}, s.cluster), el("span", { class: `badge ${s.unseen ? "bad" : s.writable ? "ok" : ""}` }, s.unseen ? "not seen" : s.role || "unknown"),
        !s.unseen && el("span", { class: "quiet small" }, s.writable ? "accepts writes" : "accepts no writes")),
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
  const st = m.status, k = kind(m, s), current = m.alive && !m.stale, primary = m.name === s.primary;
  const fact = (name, value) => value !== undefined && value !== "" && value !== 0 && el("div", {}, el("dt", {}, name), el("dd", {}, value));
  const tone = { primary: "ok", standby: "", busy: "warn", down: "bad" }[k];
  const orders = [];
  if (!primary && current) orders.push(button("Make it primary…", { kind: s.writable ? "switchover" : "failover", to: m.name }));
  if (m.alive) orders.push(button("Restart…", { kind: "restart", member: m.name, primary, force: true }));
  if (!primary && m.alive) orders.push(button("Copy again…", { kind: "reinit", member: m.name }));
  orders.push(m.downtime ? button("End downtime…", { kind: "end downtime", member: m.name }) : button("Downtime…", { kind: "downtime", member: m.name }));
  if (!m.alive) orders.push(button("Remove…", { kind: "remove", member: m.name }));
  return el("article", { class: `member ${k}`, "aria-label": `member ${m.name}` },
    el("div", { class: "row" }, el("h3", {}, m.name), el("span", { class: `badge ${tone}` }, m.former ? "former primary" : m.role),
      el("span", { class: "quiet small" }, activity(m, s))),
    el("dl", { class: "facts" },
      fact("lag", primary || !current ? "" : `${m.lag}${m.lagTime ? `, ${m.lagTime}` : ""}`), fact("address", st.address), fact("zone", st.tags?.zone), fact(current ? "position" : "last position", st.lsn),
      fact("guard", current ? m.guard : ""), fact("cannot take over:", current ? m.against : ""), fact("downtime:", m.downtime?.reason), fact("in progress:", m.order?.kind)),
    current && st.problem && el("p", { class: "note warn" }, st.problem),
    el("details", { "data-key": m.name }, el("summary", {}, `Actions for ${m.name}`), el("div", { class: "do" }, orders)));
}

function showMembers(s) {
  const branch = (nodes) => el("ul", { class: "tree" }, nodes.map((n) => el("li", { "data-key": n.member.name }, showMember(s, n.member), n.below.length > 0 && branch(n.below))));
  return el("section", {}, el("h2", {}, "Members"),
    el("p", { class: "quiet small" }, "An indented member streams from the one above it."),
    branch(forest(s)),
    el("div", { class: "do" },
      s.writable && button("Switch over…", { kind: "switchover" }), !s.writable && button("Fail over…", { kind: "failover" }),
      !s.pause && button("Pause automatic changes…", { kind: "pause" })));
}

// showTimeline draws the last few minutes from the page's own observations, and the time before
// that from the history of primaries.
function showTimeline(s, seen, log, history, now) {
  const whole = 10 * 60e3, start = now - whole, opened = seen[0]?.at ?? now;
  const reigns = history.filter((t) => t.promoted && t.wall).map((t) => ({ at: t.wall / 1e6, kinds: { [t.holder]: "primary" } })).filter((t) => t.at < opened);
  const known = [{ at: start, kinds: {} }, ...reigns, ...seen];
  const lane = (name) => {
    const spans = [];
    known.forEach(({ at, kinds: of }, i) => {
      const from = Math.max(at, start), to = known[i + 1]?.at ?? now, k = of[name] || "unknown";
      if (to <= start) return;
      if (spans.at(-1)?.k === k) spans.at(-1).size += to - from;
      else spans.push({ k, size: to - from });
    });
    return [el("span", { title: name }, name),
      el("div", { class: "lane", "aria-hidden": "true" }, spans.map((x) => el("i", { class: x.k, style: { width: `${(100 * x.size) / whole}%` } })))];
  };
  return el("section", {}, el("h2", {}, "The last 10 minutes"),
    el("div", { class: "lanes" }, s.members.map((m) => lane(m.name))),
    el("p", { class: "legend" }, Object.entries(kinds).map(([k, text]) => el("span", {}, el("span", { class: "lane" }, el("i", { class: k })), text))),
    el("ol", { class: "events", tabindex: "0", "aria-label": "Events since this page was opened, the newest first" },
      log.length ? log.map((e) => el("li", { "data-key": e.id }, when(e.at), e.text)) : el("li", { class: "quiet" }, "Nothing has changed since this page was opened.")));
}

function showHistory(history) {
  if (!history.length) return el("section", {});
  const parts = ["detected", "decided", "promoted"];
  const total = (t) => parts.reduce((sum, p) => sum + (t.phases?.[p] || 0), 0) / 1e9;
  const longest = Math.max(...history.map(total), 0.001);
  return el("section", { class: "history" }, el("h2", {}, "Changes of primary"),
    el("p", { class: "legend" }, [["detected", "until the failure was known"], ["decided", "until a new primary was chosen"], ["promoted", "until its server accepted writes"]]
      .map(([p, text]) => el("span", {}, el("span", { class: "lane" }, el("i", { class: p })), text))),
    el("div", { class: "wide" }, el("table", {},
      el("thead", {}, el("tr", {}, ["Since", "Primary", "Why", "Lost", "Took"].map((h) => el("th", { scope: "col" }, h)))),
      el("tbody", {}, history.toReversed().slice(0, 20).map((t) => el("tr", { "data-key": t.term },
        el("td", {}, t.wall ? when(t.wall) : "–"), el("td", {}, t.holder),
        el("td", {}, [t.cause, t.why, t.actor && `by ${t.actor}`].filter(Boolean).join(", ")),
        el("td", {}, t.loss?.kind === "safe" ? "nothing" : [t.loss?.kind, t.loss?.bytes].filter(Boolean).join(" ")),
        el("td", {}, total(t) > 0 ? [span(total(t)), el("div", { class: "bar", "aria-hidden": "true", title: parts.map((p) => `${p} ${span((t.phases[p] || 0) / 1e9)}`).join(", ") },
          parts.map((p) => el("i", { class: p, style: { width: `${(100 * (t.phases[p] || 0)) / 1e9 / longest}%` } })))] : "–")))))));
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
      el("thead", {}, el("tr", {}, ["Cluster", "Primary", "Members", "What is wrong"].map((h) => el("th", { scope: "col" }, h)))),
      el("tbody", {}, shown.slice(0, 200).map((c) => el("tr", { "data-key": c.cluster, class: ["", "trouble warn", "trouble bad"][bad(c)] },
        el("td", {}, el("a", { href: `#${encodeURIComponent(c.cluster)}` }, c.cluster)), el("td", {}, c.primary ? `${c.primary}${c.writable && !c.writesBlocked ? "" : ", writes are blocked"}` : "none"),
        el("td", {}, `${c.alive} of ${c.members}`), el("td", {}, c.problem || c.alarms.join("; "), c.paused && " (paused)")))))),
    shown.length > 200 && el("p", { class: "quiet" }, `${shown.length - 200} more: type part of a name to filter.`),
  ];
}
