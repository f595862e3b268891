// SPDX-License-Identifier: Apache-2.0
// Modal dialogs that restore keyboard focus when they close.

import { byId, element, notice } from "./page.js";
import { rememberFocus } from "./patch.js";

byId("prompt-cancel").addEventListener("click", () => byId("prompt").close("no"));

/** Shows a dialog that has only a Close button. */
export const showMessage = (title, ...body) => openPrompt(title, body, false);

/** Resolves to true if the user confirms. */
export const confirm = (title, confirmLabel, ...body) => openPrompt(title, body, confirmLabel);

function openPrompt(title, body, confirmLabel) {
  const dialog = byId("prompt");
  if (dialog.open) {
    return Promise.resolve(false); // The open prompt's result must not confirm a second action.
  }
  byId("prompt-title").textContent = title;
  byId("prompt-body").replaceChildren(...body.filter(Boolean));
  byId("prompt-confirm").hidden = !confirmLabel;
  byId("prompt-confirm").textContent = confirmLabel || "";
  byId("prompt-cancel").textContent = confirmLabel ? "Cancel" : "Close";
  dialog.returnValue = "no";
  dialog.addEventListener("close", rememberFocus(), { once: true });
  dialog.showModal();
  return new Promise((resolve) =>
    dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), { once: true }),
  );
}

/** Resolves to the token entered, or to undefined if the user cancels. */
export async function showTokenDialog(rejected, tokenFile) {
  const input = element("input", { type: "password", "aria-label": "token", autocomplete: "off", form: "prompt-form", autofocus: true });
  const confirmed = await confirm(
    "Management token required",
    "Submit",
    rejected && notice("error", "The token was rejected."),
    tokenFile
      ? element("p", {}, "Enter the token from ", element("code", {}, tokenFile), ", where Sluice runs. Only its user and root can read that file, and the token changes when Sluice restarts.")
      : element("p", {}, "Enter the token from this process's management token file."),
    input,
  );
  const token = input.value.trim();
  input.value = "";
  return confirmed ? token : undefined;
}
