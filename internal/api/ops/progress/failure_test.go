package progress

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"testing"
)

func TestFailureOfWrappedAndJoinedErrors(t *testing.T) {
	crash := &FailureError{Err: errors.New("crash\n|   trace"), Failure: Failure{Cause: "crash", Output: []string{"  trace"}}}
	err := WithAdvice(errors.Join(WithAdvice(io.EOF, "retry"), fmt.Errorf("web: %w", crash)), "repair")
	want := Failure{Cause: "EOF\nweb: crash", Output: []string{"  trace"}, Advice: []string{"retry", "repair"}}
	if got := FailureOf(err); !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
	if text := "EOF\nretry\nweb: crash\n|   trace\nrepair"; err.Error() != text || !errors.Is(err, io.EOF) {
		t.Errorf("got %q, want an io.EOF with the text %q", err, text)
	}
}
