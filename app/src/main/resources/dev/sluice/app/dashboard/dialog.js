// Modal dialogs that restore keyboard focus when they close.

import { element } from "./page.js";

const byId = (id) => document.getElementById(id);
byId("prompt-cancel").addEventListener("click", () => byId("prompt").close("no"));

/**
 * Opens a dialog. On close, focus returns to the opener or to the element that replaced it.
 *
 * @param fallbackCluster the virtual cluster whose card gets focus if the opener is not in a card
 */
export function openModal(dialog, fallbackCluster) {
  const opener = document.activeElement;
  const parentDialog = opener.closest("dialog");
  const cluster = opener.closest("[data-cluster]")?.dataset.cluster ?? fallbackCluster;
  const { action } = opener.dataset;
  dialog.showModal();
  dialog.addEventListener(
    "close",
    () => {
      if (opener.isConnected && opener !== document.body) {
        opener.focus();
        return;
      }
      const container = parentDialog?.open ? parentDialog : findCard(cluster);
      const replacement = [...(container?.querySelectorAll("[data-action]") ?? [])].find((node) => node.dataset.action === action);
      (replacement ?? container?.querySelector("button") ?? byId("main")).focus();
    },
    { once: true },
  );
}

const findCard = (cluster) => [...document.querySelectorAll("[data-cluster]")].find((node) => node.dataset.cluster === cluster);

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
  byId("prompt-body").replaceChildren(...body);
  byId("prompt-confirm").hidden = !confirmLabel;
  byId("prompt-confirm").textContent = confirmLabel || "";
  byId("prompt-cancel").textContent = confirmLabel ? "Cancel" : "Close";
  dialog.returnValue = "no";
  openModal(dialog);
  return new Promise((resolve) =>
    dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), { once: true }),
  );
}

/** Resolves to the token entered, or to undefined if the user cancels. */
export async function showTokenDialog(reason) {
  const input = element("input", { type: "password", "aria-label": "token", autocomplete: "off", form: "prompt-form", autofocus: true });
  const confirmed = await confirm("Management token required", "Submit", element("p", {}, reason), input);
  return confirmed ? input.value : undefined;
}
