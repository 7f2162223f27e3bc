// The dialog, error messages and login, which both pages use.

const dialog = document.getElementById("dialog");

function refusal(err) {
  return el("div", { class: "note bad", role: "alert" }, el("strong", {}, err.message), err.todo && el("p", {}, `What to do: ${err.todo}`),
    err.uncertain && el("p", {}, "The operation may have completed anyway."));
}

function show(title, children) {
  dialog.replaceChildren(el("h2", { id: "dialog-title" }, title), ...children.filter(Boolean));
  if (!dialog.open) dialog.showModal();
}

const showKey = () => { document.getElementById("key").textContent = token.get() ? "Logged in" : "Log in"; };

// logIn asks for the token, then calls the function that needed it.
function logIn(then) {
  const field = el("input", { id: "token", type: "password", autocomplete: "off", required: true });
  const form = el("form", {}, el("p", {}, "Enter the token of a client listed under ", el("code", {}, "http.clients"), " in this server's configuration file. The token is kept until you close this tab."),
    el("p", { class: "quiet small" }, "To allow viewing without a token, set ", el("code", {}, "http.openRead: true"), " in that file."),
    el("label", {}, "Token", field),
    el("div", { class: "row" }, token.get() && el("button", { type: "button", "data-do": "forget" }, "Log out"), el("button", { class: "main" }, "Log in")));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    token.set(field.value.trim());
    showKey();
    dialog.close();
    then();
  });
  show("Log in", [form]);
  field.focus();
}
