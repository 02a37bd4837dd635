package cluster

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

const coldStartRules = `<application name="shop"><start_sequence>1</start_sequence><programs>
	<program name="db"><start_sequence>1</start_sequence></program>
	<program name="migrate"><start_sequence>2</start_sequence>
		<required>true</required><wait_exit>true</wait_exit></program>
	<program name="web"><start_sequence>3</start_sequence></program>
	</programs></application>
	<application name="wiki"><start_sequence>2</start_sequence><programs>
	<program name="web"><start_sequence>1</start_sequence></program>
	</programs></application>`

// interruptedSequences lists sequences that an upgrade in place interrupts. The directory testdata/saved holds the
// state that release 0.7 saves after each begin.
var interruptedSequences = map[string]struct {
	begin  func(*testing.T) *lab
	resume func(*lab)
}{
	"cold-start": {
		begin: func(t *testing.T) *lab {
			programs := []string{"shop:db", "shop:migrate", "shop:web", "wiki:web"}
			l := newLab(t, coldStartRules, nil, programs...)
			l.join("n2", programs...)
			l.join("n3", programs...)
			l.process("n1", "shop:db", process.Starting, process.Running)
			l.process("n1", "shop:migrate", process.Starting, process.Running)
			return l
		},
		resume: func(l *lab) {
			l.process("n1", "shop:migrate", process.Exited)
			l.wantOrders("start_process shop:web on n1")
			l.process("n1", "shop:web", process.Starting, process.Running)
			l.wantOrders("start_process wiki:web on n1")
			l.process("n1", "wiki:web", process.Starting, process.Running)
		},
	},
	"restart-stops": {
		begin: func(t *testing.T) *lab {
			l := sequenceLab(t, "ABORT")
			l.ask(RestartApplication{Name: "shop"})
			l.process("n1", "shop:db", process.Stopping)
			return l
		},
		resume: func(l *lab) {
			l.process("n1", "shop:db", process.Stopped)
			l.wantOrders("stop_process shop:web on n1")
			l.process("n1", "shop:web", process.Stopping, process.Stopped)
			l.wantOrders("start_process shop:db on n1")
			l.process("n1", "shop:db", process.Starting, process.Running)
			l.wantOrders("start_process shop:migrate on n1")
			l.process("n1", "shop:migrate", process.Starting, process.Running, process.Exited)
			l.wantOrders("start_process shop:web on n1")
			l.process("n1", "shop:web", process.Starting, process.Running)
		},
	},
	"step-fails": {
		begin: func(t *testing.T) *lab {
			l := sequenceLab(t, "STOP")
			l.process("n1", "shop:web", process.Stopping, process.Stopped)
			l.ask(shopSequence(SequenceStart, "n2", "migrate", "web"))
			l.process("n2", "shop:migrate", process.Starting, process.Running)
			return l
		},
		resume: func(l *lab) {
			l.crash("n2", "shop:migrate")
			l.wantOrders("stop_process shop:db on n1")
			l.process("n1", "shop:db", process.Stopping, process.Stopped)
		},
	},
}

func TestSequencesSurviveUpgradeFromRelease07(t *testing.T) {
	for name, sequence := range interruptedSequences {
		t.Run(name, func(t *testing.T) {
			l := sequence.begin(t)
			data, err := os.ReadFile(filepath.Join("testdata", "saved", name+".0.7.json"))
			if err != nil {
				t.Fatal(err)
			}
			var saved Saved
			if err := json.Unmarshal(data, &saved); err != nil {
				t.Fatal(err)
			}
			if l.c, err = Restore(l.now, l.c.cfg, saved); err != nil {
				t.Fatal(err)
			}
			sequence.resume(l)
			l.wantOrders()
			l.wantState(Operation)
			if v := l.c.View(); v.Starts != 0 || v.Stops != 0 {
				t.Errorf("%d starts and %d stops are left", v.Starts, v.Stops)
			}
		})
	}
}
