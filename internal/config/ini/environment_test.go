package ini

import (
	"reflect"
	"slices"
	"testing"
)

// environ is an environment option with the results of parsing it in Supervisor 4.2.5 and 4.3, which agree, and
// in later versions.
type environ struct {
	Text string `json:"text"`
	Now  dict   `json:"now"`
	Next dict   `json:"next"`
}

type dict struct {
	Pairs [][2]string `json:"pairs,omitzero"`
	Error string      `json:"error,omitzero"`
}

const environScript = `
import json, shlex, sys
from supervisor.datatypes import dict_of_key_value_pairs
def read(parse, text):
    try:
        return {'pairs': list(parse(text).items())}
    except ValueError as e:
        return {'error': str(e)}
def coming(text):
    lexer = shlex.shlex(text, posix=True)
    lexer.wordchars += '/.+-():'
    tokens = list(lexer)
    pairs = {}
    for i in range(0, len(tokens), 4):
        if len(tokens[i:i+3]) != 3 or tokens[i+1] != '=':
            raise ValueError("Unexpected end of key/value pairs in value '%s'" % text)
        pairs[tokens[i]] = tokens[i+2]
    return pairs
json.dump([{'text': s, 'now': read(dict_of_key_value_pairs, s), 'next': read(coming, s)} for s in json.load(sys.stdin)], sys.stdout)
`

func askEnviron(t *testing.T, texts []string) []environ {
	t.Helper()
	var answers []environ
	python(t, environScript, texts, &answers)
	return answers
}

func checkEnviron(t *testing.T, wanted []environ) {
	t.Helper()
	for _, answer := range wanted {
		want := answer.Now
		if want.Error != "" && answer.Next.Error == "" {
			want = answer.Next
		}
		got := dict{}
		if pairs, err := Pairs(answer.Text); err != nil {
			got.Error = err.Error()
		} else {
			got.Pairs = [][2]string{}
			for _, p := range pairs {
				got.Pairs = append(got.Pairs, [2]string{p.Key, p.Value})
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("text       %q\ngot        %+q\nSupervisor %+q", answer.Text, got, want)
		}
	}
}

// environments lists typical and unusual environment options. The expected results come from Supervisor.
var environments = []string{
	"", " ", "A=1", "A=1,B=2", "A=1, B=2,", "A = 1 , B = 2", "A=\"1\",\n  B=\"2\"", "A=1,B=2,A=3",
	`KEY="val",KEY2="val2"`, "PATH=/usr/bin:/bin", `PATH="/opt/x/bin:/usr/bin"`,
	"LANG=en_US.UTF-8,LC_ALL=C.UTF-8", `HOME="/home/x",USER="x"`, "PYTHONUNBUFFERED=1",
	`JAVA_OPTS="-Xmx512m -Dfile.encoding=UTF-8"`, `URL="postgres://u:p@h:5432/d?x=y&z=1"`,
	"URL=http://h:80/x", "URL=redis://h/0", `HOSTS="a,b,c"`, `HOSTS='a,b,c'`, "HOSTS=a b", "A=a@b", "A=a;b", "A=50%",
	`A="50%"`, "A=$HOME", `A="$HOME/x"`, "A=~/x", `A="~/x"`,
	// backslashes
	`V="^a\\.example$"`, `V="a\b"`, `V="C:\data\"`, `V="C:\data\",W="rw"`, `V='C:\data\',W='rw'`, `V="\\server\share"`,
	`V=\d`, `V=a\b`, `V="\n"`, `V="a\\"`, `V="\\"`, `V="\"`,
	`V='\'`, `V="\d+",W="\w+"`, `V=a\ b`, `V=a\,b`, `V="a\,b"`, `\V=1`, `V=\`,
	// quotes in quotes
	`V='"x"'`, `V="'x'"`, `V='"x'`, `V="'"`, `V='"'`, `V='{"a": 1, "b": [2]}'`, `V="{'a': 1}"`, `V="{\"a\": 1}"`,
	`V="{\"a\": \"b\"}"`, `V="a\"b"`, `V="a\"b",W="c"`,
	`V="say \"hi\""`, `V="say \"hi\"",W="\"x\""`, `V='it''s'`, `V='it\'s'`, `V="it's"`, `V='a "b" c'`, `V="a 'b' c"`,
	`V="'a' 'b'"`, `V="\"x\""`, `V='"x" y'`,
	`V=""`, `V=''`, `V="",W=''`, `V='""'`, `V="''"`, `V="""`, `V=""x""`, `V="x"y`, `V=x"y"`, `V=x"y z"`, `V=x"y,z"`,
	`V="x""y"`, `V="x" "y"`, `V=x'y'z`, `V=x"`, `V="x`,
	`"V"=1`, `'V'=1`, `"V W"=1`, `V="a=b"`, "V=a=b", "V=a=b,W=c",
	// comments, lines, letters, signs
	"A=1 # c", "A=1# c", "A=1# c\nB=2", "A=1#\n2", "A=1#\n,B=2", "A=#c\n1", "A=1,# c\nB=2", "A=1,\n# c\nB=2",
	`A="#",B=1`, "A=a#b", "A=#", "#", "# A=1\nB=2", "A=1\nB=2", "A=1;B=2", "A=1 B=2",
	"A=1,B", "A", "A=", "A=,B=1", "=", "=1", ",", ",A=1", "A,B", "A==1", "A=1,,B=2", "A=1,B=2 C=3", "A-B=1", "A.B=1",
	"1=A", "A:B=1", "A(B)=1", "A B=1", "export A=1", "A=é", "A=éa", "A=aé", "é=1",
	`A="é"`, "A=ÿ,B=ß", "A=日本", `A="日本"`, "A=a\u00a0b", "A=“x”", "A=‘x’", "A=x…", "A=*", "A=[x]", "A={x}", "A=<x>",
	"A=a!b", "A=a|b", "A=`x`", "A=$(x)", "A=a&b", "A=a?b", "A=a+b-c(d):e/f.g_h",
	"A=1\t,\tB=2", "A=1\r\n,B=2", "A=1\v,B=2", "A=1\x00", "\u00a0A=1",
}

func environTexts(random int) []string {
	return append(slices.Clone(environments), randomTexts(5, random, 14, []string{
		"a", "B", " ", "\n", "'", "\"", "\\", "#", ",", "=", "%", "/", ":", "é", "V=", "V=\"", "\",", "',W='", "x",
		",W=1",
	})...)
}

// TestPairsAreSupervisors compares with the Supervisor of this machine.
func TestPairsAreSupervisors(t *testing.T) {
	checkEnviron(t, askEnviron(t, environTexts(5000)))
}

func TestRecordedEnvironments(t *testing.T) {
	checkEnviron(t, recorded(t, "environment.json", func() []environ { return askEnviron(t, environTexts(60)) }))
}

func TestReadPairsReportsLostText(t *testing.T) {
	for text, want := range map[string][]string{
		"A=1,B=2":   nil,
		"A=100%":    {"%"},
		"A=a b,B=1": nil,
		"A=x y":     {"y"},
		`A="x"y`:    {"y"},
	} {
		if _, lost, _ := ReadPairs(text); !slices.Equal(lost, want) {
			t.Errorf("%s loses %q, want %q", text, lost, want)
		}
	}
}
