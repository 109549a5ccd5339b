// SPDX-License-Identifier: Apache-2.0
// Finds the console's elements as a user does: by their texts and labels. It runs in Cockpit's shell, whose frame has the module.
"use strict";

// Without a GPU, animations cost more CPU time than all the rest.
const still = new CSSStyleSheet();
still.replaceSync("*, ::before, ::after { animation: none !important; transition: none !important; caret-color: transparent; }");
document.adoptedStyleSheets = [still];

window.ui = {
	frame: () => document.querySelector("iframe[name$='/holdfast']"),
	all(selector, within = this.frame() && this.frame().contentDocument) {
		return within ? [...within.querySelectorAll(selector)] : [];
	},
	named(elements, name) {
		return elements.find(e => (e.getAttribute("aria-label") || e.textContent).replace("*", "").trim() === name);
	},
	// The open dialog; or the section with that title, or the first row with a cell that begins so; or the page.
	scope(place) {
		const isRow = row => [...row.cells].some(cell => `${cell.innerText} `.startsWith(`${place} `));
		return this.all("[role=dialog]")[0] ||
			(place ? this.named(this.all("section"), place) || this.all("tbody tr").find(isRow) : this.all("body")[0]) || null;
	},
	text(place) {
		return this.scope(place) ? this.scope(place).innerText : "";
	},
	button(name, place) {
		const found = this.named([...this.all("[role=menuitem]"), ...this.all("button:not(th *), a", this.scope(place))], name);
		return found && !found.matches(":disabled, [aria-disabled=true]") ? found : null;
	},
	input(name) {
		const label = this.named(this.all("label", this.scope()), name);
		return label ? label.control : this.named(this.all("input, select", this.scope()), name);
	},
	click(name, place) {
		const button = this.button(name, place);
		if (button)
			button.click();
		return Boolean(button);
	},
	// Returns true if the column's title was there to be clicked.
	sort(title, place) {
		const button = this.named(this.all("th button", this.scope(place)), title);
		if (button)
			button.click();
		return Boolean(button);
	},
	// Sets a checkbox or selects an option. Returns true for a text, which is then ready to be typed.
	choose(name, value) {
		const input = this.input(name);
		input.focus();
		if (input.options) {
			input.value = [...input.options].find(option => option.text.startsWith(value)).value;
			input.dispatchEvent(new Event("change", { bubbles: true }));
		} else if (input.type !== "checkbox") {
			input.select();
			return true;
		} else if (input.checked !== value) {
			input.click();
		}
		return false;
	},
	complaint(name) {
		const input = this.input(name);
		const help = input.ownerDocument.getElementById(input.getAttribute("aria-describedby"));
		return input.getAttribute("aria-invalid") === "true" ? help.innerText : "";
	},
	inView(selector) {
		const [element] = this.all(selector), box = element?.getBoundingClientRect();
		const isAt = y => element.contains(element.ownerDocument.elementFromPoint(box.left + box.width / 2, y));
		return Boolean(element) && isAt(box.top + 2) && isAt(box.bottom - 2);
	},
	overflows() {
		return this.all("html, section, [role=dialog] > *").some(e => e.scrollWidth > e.clientWidth + 1);
	},
};
