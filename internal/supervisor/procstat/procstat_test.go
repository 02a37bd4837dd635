package procstat

import "testing"

func TestParse(t *testing.T) {
	got, err := Parse([]byte("7 (a) b (c) T 4 5 6 0 -1 2097216 0 0 0 0 14 15 16 17 20 0 3 0 22 23 24 " +
		"18446744073709551615 26 27 28\n"))
	want := Stat{
		IsStopped: true, IsKernelThread: true, Parent: 4, Group: 5, Threads: 3, StartTicks: 22,
		CPUTicks: 29, ChildCPUTicks: 33, ResidentPages: 24, CodeAddress: 26,
	}
	if err != nil || got != want {
		t.Errorf("Parse = %+v, %v; want %+v", got, err, want)
	}
}

func TestParseRejectsShortContent(t *testing.T) {
	for _, text := range []string{"", "7 (a)", "7 (a) S 4 5\n"} {
		if _, err := Parse([]byte(text)); err == nil {
			t.Errorf("Parse(%q) succeeded", text)
		}
	}
}
