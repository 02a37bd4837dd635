package webui

import "testing"

// TestProblemsAfterFailedStep checks that the overview offers no start that passes a step, and shows the advice instead.
func TestProblemsAfterFailedStep(t *testing.T) {
	b := newBrowser(t)
	w := configureWorld(t, 1, "")
	h := w.nodes[0]
	h.Write("rules.xml", `<root><application name="batch"><start_sequence>1</start_sequence><programs>
<program name="flaky"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><required>true</required></program>
<program name="slow"><start_sequence>2</start_sequence></program></programs></application></root>`)
	h.boot()
	h.comes("batch:flaky", "FATAL")
	tb := b.open(t, h.site+"ui/")
	tb.until("both problems advise the start of the application, and only the step has a Start button", `(() => {
		const rows = [...document.querySelectorAll('.wrong li')];
		const find = (name) => rows.find((row) => row.querySelector('b')?.innerText === name);
		const step = find('batch:flaky'), later = find('batch:slow');
		return !!step && !!later && [step, later].every((row) => row.innerText.includes('supervisorctl start batch ')) &&
			!!step.querySelector('[data-do=start]') && !later.querySelector('[data-do=start]');
	})()`)
}
