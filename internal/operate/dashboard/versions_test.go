package dashboard

import (
	"strings"
	"testing"
)

func TestMaskFiles(t *testing.T) {
	const text = "; key=hunter\n[app:shop]\nenvironment=A=hunter,\n  B=hunter\n\n; old=hunter\n" +
		"[notify:chat]\nurl=https://example.com/hunter\n[program:web]\ncommand=web --password=hunter\nreplicas=2\n"
	files, err := maskFiles([][]byte{[]byte(text), []byte(strings.ReplaceAll(text, "hunter", "hunter2"))})
	if err != nil {
		t.Fatal(err)
	}
	for i, original := range strings.Split(strings.TrimSpace(text), "\n") {
		before, after, isSecret := files[0][i], files[1][i], strings.Contains(original, "hunter")
		if before.Text != after.Text || (before.Text != original) != isSecret || (before.ID != after.ID) != isSecret {
			t.Errorf("%q becomes %+v and %+v", original, before, after)
		}
	}
}
