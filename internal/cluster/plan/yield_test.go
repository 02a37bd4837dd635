package plan

import "testing"

func TestInterruptedTicketYieldsToRestart(t *testing.T) {
	interrupted := Ticket{Kind: Group, IsRepair: true, IsInterrupted: true}
	for name, tt := range map[string]struct {
		other Ticket
		want  bool
	}{
		"start":   {other: Ticket{Kind: Group}},
		"restart": {other: Ticket{Kind: Group, IsRepair: true}, want: true},
		// Otherwise the two tickets would wait for each other forever.
		"interrupted restart": {other: interrupted},
		"resumed restart": {
			other: Ticket{Kind: Group, IsRepair: true, IsInterrupted: true, IsUnderWay: true},
			want:  true,
		},
	} {
		if got := interrupted.YieldsTo(&tt.other); got != tt.want {
			t.Errorf("%s: YieldsTo returns %v, want %v", name, got, tt.want)
		}
	}
}
