package survey

import (
	"strings"
	"testing"
)

// TestTable checks each cell. A word has the actions for the version's folder, the data, HOME, the app's path and the
// target of a link: R refuses, w warns, and - ignores. The words are for a SQLite database, PostgreSQL, another written
// file and a changed file of the upload.
func TestTable(t *testing.T) {
	// The zero Survey stands for written_files=warn.
	usual, strict := Survey{GuardsDeploys: true}, Survey{GuardsDeploys: true, GuardsAllFiles: true}
	for _, tt := range []struct {
		command Command
		survey  Survey
		want    string
	}{
		{command: Deploy, want: "RRR-R RRR-R www-w www-w"},
		{command: Deploy, survey: usual, want: "RRR-R RRR-R RRR-R RRR-R"},
		{command: Deploy, survey: strict, want: "RRR-R RRR-R RRR-R RRR-R"},
		{command: Deploy, survey: Survey{IsNeverSticky: true}, want: "RRR-R RRR-R www-w www-w"},
		{command: Rollback, want: "w-w-- w-w-- w-w-- w-w--"},
		{command: Rollback, survey: strict, want: "w-w-- w-w-- w-w-- w-w--"},
		{command: Relocate, want: "RRRRR RRRRR -wwww -wwww"},
		{command: Relocate, survey: usual, want: "RRRRR RRRRR RRRRR RRRRR"},
		{command: Relocate, survey: strict, want: "RRRRR RRRRR RRRRR RRRRR"},
		{command: Relocate, survey: Survey{GuardsDeploys: true, HasOtherNodes: true}, want: "RwRRR RwRRR RwRRR RwRRR"},
		{command: Relocate, survey: Survey{IsNeverSticky: true}, want: "R-RRR R-RRR --www --www"},
		{command: Relocate, survey: Survey{HasOtherNodes: true}, want: "RwRRR RwRRR -wwww -wwww"},
		{command: Drain, want: "RRRRR RRRRR wwwww wwwww"},
		{command: Drain, survey: usual, want: "RRRRR RRRRR wwwww wwwww"},
		{command: Drain, survey: strict, want: "RRRRR RRRRR RRRRR wwwww"},
		{command: Drain, survey: Survey{IsNeverSticky: true}, want: "wwwww wwwww w-www w-www"},
		{command: Drain, survey: Survey{IsNeverSticky: true, GuardsAllFiles: true}, want: "RwRRR RwRRR R-RRR w-www"},
		{command: Drain, survey: Survey{HasOtherNodes: true}, want: "RwRRR RwRRR wwwww wwwww"},
		{command: Drain, survey: Survey{IsForced: true, GuardsAllFiles: true}, want: "wwwww wwwww wwwww wwwww"},
		{command: DataMove, want: "R-RRR R-RRR w-www w-www"},
		{command: DataMove, survey: strict, want: "R-RRR R-RRR R-RRR w-www"},
		{command: DataSave, want: "w-www w-www w-www w-www"},
		{command: DataSave, survey: strict, want: "w-www w-www w-www w-www"},
		{command: Doctor, want: "w-www w-www ----- -----"},
		{command: Doctor, survey: strict, want: "w-www w-www w-www -----"},
		{command: Auto, want: "-R--- ----- ----- -----"},
		{command: Auto, survey: usual, want: "-R--- ----- ----- -----"},
		{command: Auto, survey: strict, want: "-RR-- -RR-- -RR-- -----"},
		{command: Replaced, want: "R---- R---- ----- -----"},
		{command: Replaced, survey: usual, want: "R---- R---- R---- R----"},
		{command: Withdrawn, want: "R---- R---- ----- -----"},
		{command: Withdrawn, survey: usual, want: "R---- R---- R---- R----"},
		{command: Failover, want: "-w--- -w--- -w--- -w---"},
	} {
		var words []string
		for _, kind := range []Kind{WrittenSQLite, WrittenPostgres, WrittenFile, ChangedUpload, Prepared, Disposable} {
			var word []byte
			for _, place := range []Place{InVersion, InData, InHome, InPath, BehindLink} {
				word = append(word, "-wR"[tt.survey.Decide(tt.command, Finding{Place: place, Kind: kind})])
			}
			words = append(words, string(word))
		}
		if got, want := strings.Join(words, " "), tt.want+" ----- -----"; got != want {
			t.Errorf("command %d with %+v: got %s, want %s", tt.command, tt.survey, got, want)
		}
	}
}
