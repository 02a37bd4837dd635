package deploy

import "testing"

func TestMaskExpanded(t *testing.T) {
	file := []byte("priority=%(ENV_KEY)s\nnumprocs=%(ENV_PIN)s")
	values := findExpandedValues(file, []string{"KEY=Tiger7?lily\nrose", "PIN=42", "UNUSED=invalid"})
	for text, want := range map[string]string{
		"invalid: Tiger7?lily\nrose":   "invalid: ***",
		`invalid: 'tiger7?lily\nrose'`: `invalid: '***?***\***'`,
		"'Tige' is ignored":            "'***' is ignored",
		"42 is not below 142":          "*** is not below 142",
	} {
		if got := maskExpanded(text, values); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
