package rules

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// judge is a Python script that reads a JSON list of XML documents and reports whether each is well-formed and
// valid.
const judge = `
import json, sys
from lxml import etree
schema = etree.XMLSchema(file=sys.argv[1])
def valid(text):
    try:
        return schema.validate(etree.fromstring(text.encode()))
    except etree.XMLSyntaxError:
        return False
json.dump([valid(text) for text in json.load(sys.stdin)], sys.stdout)
`

// pythonWithLXML returns an interpreter that can validate against a schema, or skips the test.
func pythonWithLXML(t *testing.T) string {
	for _, python := range []string{"python3", "/usr/bin/python3"} {
		if exec.Command(python, "-c", "import lxml.etree").Run() == nil {
			return python
		}
	}
	t.Skip("needs lxml: sudo apt-get install python3-lxml")
	return ""
}

// fragments returns valid and invalid element contents. It omits two cases that only this package accepts:
// white space around an xs:byte, which libxml2 wrongly rejects, and Python's spellings of booleans.
func fragments() []string {
	values := map[string][]string{
		"distribution":              {"ALL_INSTANCES", "SINGLE_NODE", "single_node", ""},
		"identifiers":               {"", "n1,n2", "#,&lt;", "<!-- c -->n1", "<n1/>"},
		"start_sequence":            {"0", "127", "128", "-128", "-129", "+7", "007", "", "x", "1.0", "1e1", "1 2"},
		"required":                  {"true", "false", "1", "0", " true ", "2", ""},
		"expected_loading":          {"0", "100", "101", "-1", "", "x"},
		"starting_strategy":         {"CONFIG", "MOST_LOADED_NODE", " CONFIG", "USER"},
		"starting_failure_strategy": {"ABORT", "STOP", "CONTINUE", "RESTART"},
		"running_failure_strategy":  {"CONTINUE", "SHUTDOWN", "ABORT"},
		"operational_status":        {"any('x')", "any(", ""},
		"reference":                 {"m", "", "<m/>"},
		"programs":                  {"", "x", "<program/>", "<program/><program name='a'/>", "<model/>"},
		"colour":                    {"red"},
	}
	var list []string
	for name, texts := range values {
		for _, text := range texts {
			list = append(list, fmt.Sprintf("<%s>%s</%s>", name, text, name))
		}
		list = append(list, fmt.Sprintf("<%s a='1'>%s</%s>", name, texts[0], name), "<"+name+"/><"+name+"/>")
	}
	return append(list, "", "text", "<!-- c -->", "&#32;", "&x;", "<![CDATA[x]]>", "<",
		"<required>1</required><wait_exit>1</wait_exit>")
}

func TestVerdictsOfTheSchema(t *testing.T) {
	python := pythonWithLXML(t)
	documents := []string{"", "<root/>", "<Root/>", "<root/><root/>", "<root>", "<root xmlns='urn:x'/>",
		"<root a='1'/>"}
	frames := []string{"<root>%s</root>", "<root><alias name='a'>%s</alias></root>", "<root><alias>n1</alias>%s</root>",
		"<root><model>%s</model></root>", "<root><application name='a' pattern='b'>%s</application></root>",
		"<root><application><programs><program pattern='p'>%s</program></programs></application></root>"}
	for _, frame := range frames {
		for _, fragment := range fragments() {
			documents = append(documents, strings.Replace(frame, "%s", fragment, 1))
		}
	}
	input, err := json.Marshal(documents)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(python, "-c", judge, "testdata/rules.xsd")
	cmd.Stdin = strings.NewReader(string(input))
	output, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var verdicts []bool
	if err := json.Unmarshal(output, &verdicts); err != nil || len(verdicts) != len(documents) {
		t.Fatalf("%d verdicts for %d documents, error %v", len(verdicts), len(documents), err)
	}
	accepted := 0
	for i, valid := range verdicts {
		_, problems := Parse("r.xml", []byte(documents[i]))
		if valid == anyWrong(problems) {
			t.Errorf("%s: schema says %v, problems %q", documents[i], valid, texts(problems))
		}
		if valid {
			accepted++
		}
	}
	if accepted < 50 || accepted > len(documents)-50 {
		t.Errorf("%d of %d documents are valid: the comparison is lopsided", accepted, len(documents))
	}
}
