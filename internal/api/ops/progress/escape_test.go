package progress

import "testing"

func TestEscapeControls(t *testing.T) {
	got := EscapeControls("\x1b[2Jä\tb\r\u009b\u202e\xff\nnext")
	if want := `\x1b[2Jä` + "\tb" + `\x0d\x9b\u202e` + "\uFFFD\nnext"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
