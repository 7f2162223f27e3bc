// Operations, which show their plan before they run, and the forms that edit the monitor's records.

const action = (text, what, details) => el("button", { type: "button", "data-do": what, "data-details": JSON.stringify(details || {}) }, text);
const operate = (text, request) => action(text, "operate", request);
const hasPrimary = (c) => c.members.some((m) => m.address === c.primary && !m.failure);
const directed = (c) => !c.manager || c.manager === "gausskit";

function memberActions(c, m) {
  const member = m.address, up = !m.failure, own = !c.manager && !m.group, other = member !== c.primary;
  return [
    directed(c) && up && other && m.role === "replica" && operate("Make it primary…", { operation: hasPrimary(c) ? "switchover" : "failover", to: member }),
    own && other && up && m.role === "primary" && m.writable && operate("Fence…", { operation: "fence", member }),
    own && other && !m.replicating && operate("Rejoin…", { operation: "rejoin", member }),
    own && other && operate("Rebuild…", { operation: "rebuild", member }),
    own && operate(up ? "Stop…" : "Start…", { operation: up ? "stop" : "start", member }),
    m.downtime ? action("End downtime…", "endDowntime", { member }) : action("Downtime…", "downtime", { member }),
    action("Edit…", "editMember", { member }),
    !up && action("Forget…", "forgetMember", { member }),
  ];
}

function clusterActions(c) {
  return [
    directed(c) && (hasPrimary(c) ? operate("Switch over…", { operation: "switchover" }) : operate("Fail over…", { operation: "failover" })),
    !c.manager && hasPrimary(c) && c.members.some((m) => !m.failure && m.upstream && !m.replicating) && operate("Repair replication…", { operation: "repair" }),
    (c.cool_down || c.blocked) && action("Acknowledge…", "acknowledge"),
    c.downtime ? action("End downtime…", "endDowntime") : action("Downtime…", "downtime"),
    action("Settings…", "editCluster"), action("Forget the cluster…", "forgetCluster"),
  ];
}

const verbs = { failover: "Fail over", switchover: "Switch over" };

function showPlan(plan) {
  const changesPrimary = plan.request.operation in verbs;
  return [
    plan.refusal && el("p", { class: "note bad" }, `Not possible now: ${plan.refusal}`),
    plan.steps?.length > 0 && el("ol", {}, plan.steps.map((s) => el("li", {}, capital(s.text)))),
    !plan.refusal && changesPrimary && el("p", { class: `note ${plan.no_loss ? "ok" : "warn"}` }, plan.no_loss ? "No acknowledged commit is lost." : "Acknowledged commits may be lost."),
    ...[...(plan.risks || []), ...(plan.doubts || [])].map((risk) => el("p", { class: "note warn" }, `Risk: ${risk}`)),
    ...(plan.notes || []).map((note) => el("p", { class: "note plain" }, `${capital(note)}.`)),
    plan.verdicts?.length > 0 && el("details", {}, el("summary", {}, "Assessment of each replica"), el("ul", {}, plan.verdicts.map((v) => el("li", {}, `${v.member}: ${v.reason}`)))),
  ].filter(Boolean);
}

// openOperation shows a request's plan. It runs exactly that plan, or shows the new one.
function openOperation(cluster, request) {
  const path = clusterPath(cluster.name), verb = verbs[request.operation] || capital(request.operation);
  const reason = el("input", { id: "reason", autocomplete: "off", maxlength: "200" }), force = el("input", { id: "force", type: "checkbox" });
  const forcing = el("div", { hidden: true }, el("label", { class: "check" }, force, "Override the refusal and accept the risk"));
  const seen = el("div", { "aria-live": "polite" }, el("p", { class: "quiet" }, "Planning…"));
  const go = el("button", { type: "button", class: "main", disabled: true }, verb), close = el("button", { type: "button" }, "Cancel");
  const wanted = () => ({ ...request, force: force.checked, reason: reason.value.trim() });
  const failed = (err) => (err.status === 401 ? logIn(() => { open(); openOperation(cluster, request); }) : seen.replaceChildren(refusal(err)));
  let plan, latest = 0;

  async function replan(...above) {
    const mine = ++latest;
    go.disabled = true;
    try {
      const next = await send(`${path}/plans`, wanted());
      if (mine !== latest) return;
      plan = next;
      go.disabled = !!plan.refusal;
      go.className = plan.risks?.length ? "danger" : "main";
      forcing.hidden = !plan.forcible && !force.checked;
      seen.replaceChildren(...above, ...showPlan(plan));
    } catch (err) {
      if (mine === latest) failed(err);
    }
  }

  async function run() {
    go.disabled = reason.disabled = force.disabled = true;
    close.textContent = "Close";
    seen.replaceChildren(el("p", { role: "status" }, "Starting…"));
    try {
      let record = await send(`${path}/operations?wait=1s`, { ...wanted(), state: plan.state });
      while (record.outcome === "running" && dialog.open && seen.isConnected) {
        seen.replaceChildren(showLog(record), el("p", { role: "status" }, "In progress. It continues if you close this window."));
        record = await ask(`operations/${encodeURIComponent(record.id)}?wait=1s`);
      }
      const done = request.operation in verbs && record.plan.target ? `Done: ${record.plan.target} is the primary.` : "Done.";
      seen.replaceChildren(showLog(record), record.outcome === "done" ? el("p", { class: "note ok", role: "status" }, done)
        : el("p", { class: "note bad", role: "alert" }, `${capital(record.outcome)}: ${record.error}`));
      go.hidden = true;
      if (dialog.open) close.focus();
      open();
    } catch (err) {
      reason.disabled = force.disabled = false;
      if (err.code === "stale") return replan(el("p", { class: "note warn" }, "The cluster has changed, and nothing was done. This is the new plan."));
      failed(err);
    }
  }

  force.addEventListener("change", () => replan());
  go.addEventListener("click", run);
  close.addEventListener("click", () => dialog.close());
  show(describe({ ...request, operation: verb }), [seen, forcing, el("label", {}, "Reason, for the audit log", reason), el("div", { class: "row" }, close, go)]);
  replan();
}

// openForm shows fields, and passes their values to submit. Errors stay in the form.
function openForm(title, verb, fields, submit) {
  const result = el("div", { "aria-live": "polite" }), go = el("button", { class: "main" }, verb), close = el("button", { type: "button" }, "Cancel");
  const form = el("form", {}, fields, result, el("div", { class: "row" }, close, go));
  close.addEventListener("click", () => dialog.close());
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    go.disabled = true;
    try {
      await submit(Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, value.trim()])));
      dialog.close();
      open();
    } catch (err) {
      if (err.status === 401) logIn(() => { open(); show(title, [form]); });
      else result.replaceChildren(refusal(err));
    }
    go.disabled = false;
  });
  show(title, [form]);
}

const field = (label, name, props) => el("label", {}, label, el("input", { name, autocomplete: "off", maxlength: "200", ...props }));
const choice = (label, name, options, chosen) => el("label", {}, label,
  el("select", { name }, Object.entries(options).map(([value, text]) => el("option", { value, selected: value === chosen }, text))));
const memberPath = (c, member) => `${clusterPath(c.name)}/members/${encodeURIComponent(member)}`;
const downtimePath = (c, member) => `${member ? memberPath(c, member) : clusterPath(c.name)}/downtime`;

// forms has the handler of each action button.
const forms = {
  operate: openOperation,
  discover: () => openForm("Add a cluster", "Discover", [field("Address of any member, as host:port", "address", { required: true }), field("Name of the cluster (optional)", "name")], async (values) => {
    location.hash = `cluster/${encodeURIComponent((await send("clusters", values)).name)}`;
  }),
  downtime: (c, { member }) => openForm(`Downtime of ${member || nameOf(c)}`, "Begin downtime", [
    el("p", {}, member ? "The member is neither repaired automatically nor promoted." : "No automatic recovery starts."), field("Reason", "reason", { required: true }),
    choice("Duration", "duration", { "15m": "15 minutes", "1h": "1 hour", "4h": "4 hours", "24h": "1 day", "168h": "1 week" }, "1h"),
  ], (values) => call("PUT", downtimePath(c, member), values)),
  endDowntime: (c, { member }) => openForm(`End the downtime of ${member || nameOf(c)}`, "End downtime", [], () => call("DELETE", downtimePath(c, member))),
  acknowledge: (c) => openForm(`Acknowledge the recoveries of ${nameOf(c)}`, "Acknowledge", [
    el("p", {}, "This ends the cool-downs, so that the next failure is repaired at once."), field("Reason", "reason", { required: true }),
  ], (values) => send(`${clusterPath(c.name)}/acknowledge`, values)),
  cancel: (c) => openForm("Cancel the running operation", "Cancel the operation", [], () => send(`${clusterPath(c.name)}/cancel`)),
  editCluster: (c) => openForm(`Settings of ${nameOf(c)}`, "Save", [
    field("Alias", "alias", { value: c.alias }), !c.manager && choice("Automatic recovery", "recovery", { off: "Off", on: "On" }, c.recovery ? "on" : "off"),
  ], (values) => patch(clusterPath(c.name), { ...c, recovery: c.recovery ? "on" : "off" }, values)),
  editMember: (c, { member }) => {
    const m = c.members.find((x) => x.address === member);
    openForm(`Edit ${member}`, "Save", [field("Zone", "zone", { value: m.zone }),
      choice("Promotion", "promotion", { prefer: "Prefer", neutral: "Neutral", avoid: "Avoid", never: "Never" }, m.promotion),
    ], (values) => patch(memberPath(c, member), m, values));
  },
  forgetMember: (c, { member }) => openForm(`Forget ${member}`, "Forget", [el("p", {}, "The server is not changed. The monitor finds it again if it rejoins the cluster.")],
    () => call("DELETE", memberPath(c, member))),
  forgetCluster: (c) => openForm(`Forget ${nameOf(c)}`, "Forget", [el("p", {}, "The monitor stops polling and repairing this cluster. The servers are not changed.")], async () => {
    await call("DELETE", clusterPath(c.name));
    location.hash = "";
  }),
};

// patch sends only the values that differ, so that a form does not overwrite another operator's change.
async function patch(path, old, values) {
  const changed = Object.entries(values).filter(([name, value]) => value !== (old[name] ?? ""));
  if (changed.length > 0) await call("PATCH", path, Object.fromEntries(changed));
}
