package edit

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config/ini"
)

func TestMaskedHidesIndentedOptions(t *testing.T) {
	const text = "[program:p]\ncommand=app\n  -v\n  environment=A=hunter2,\n\n  B=hunter2\n" +
		"ready_check=mon:hunter2@host/\n"
	written, err := ini.ReadWritten([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	got := occurrence{written: written, span: written.Sections[0]}.maskedText()
	if want := "[program:p]\ncommand=app\n  -v\n    ***\n\n    ***\nready_check=***@host/\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMaskedHidesValuesInComments(t *testing.T) {
	const text = "[program:p]\n; old password: a=b\n# key=a:b\ncommand=app ; see above\n"
	written, err := ini.ReadWritten([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	got := occurrence{written: written, span: written.Sections[0]}.maskedText()
	if want := "[program:p]\n; old password:***\n# key=***\ncommand=app ; see above\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLogPatternIsNoLogin(t *testing.T) {
	const text = "[program:p]\nready_check=log:celery@.* ready\n"
	written, err := ini.ReadWritten([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if got := (occurrence{written: written, span: written.Sections[0]}).maskedText(); got != text {
		t.Errorf("got %q, want %q", got, text)
	}
}
