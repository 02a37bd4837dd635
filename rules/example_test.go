package rules_test

import (
	"fmt"
	"log"

	"github.com/supvisors/supvisors/rules"
)

func ExampleParse() {
	set, problems := rules.Parse("rules.xml", []byte(`<root>
  <alias name="frontends">node_a,node_b</alias>
  <application name="shop">
    <running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
    <programs>
      <program pattern="web_">
        <identifiers>frontends</identifiers>
        <start_sequence>2</start_sequence>
      </program>
    </programs>
  </application>
</root>`))
	if set == nil {
		log.Fatal(problems)
	}

	web := set.Program("shop", "web_01")
	fmt.Println("nodes:", web.Identifiers)
	fmt.Println("start sequence:", web.StartSequence)
	fmt.Println("on failure:", web.RunningFailure)
	fmt.Println("blog is managed:", set.Application("blog", rules.Config).Managed)
	// Output:
	// nodes: node_a,node_b
	// start sequence: 2
	// on failure: RESTART_PROCESS
	// blog is managed: false
}

// An invalid file yields no Set, and each Problem points to the invalid element.
func ExampleParse_invalid() {
	set, problems := rules.Parse("rules.xml", []byte(`<root>
  <model name="big">
    <expected_loading>120</expected_loading>
  </model>
</root>`))

	fmt.Println("usable:", set != nil)
	for _, problem := range problems {
		fmt.Println(problem)
	}
	// Output:
	// usable: false
	// rules.xml:3:5: /root/model[@name="big"]/expected_loading: "120" is not an integer from 0 to 100
}

func ExampleFormula_Eval() {
	formula, err := rules.ParseFormula(`"db" and any("web_.*")`)
	if err != nil {
		log.Fatal(err)
	}

	processes := []string{"db", "web_01", "web_02"}
	running := map[string]bool{"db": true, "web_02": true}
	fmt.Println(formula.Eval(processes, func(name string) bool { return running[name] }))
	// Output: true <nil>
}

// Patterns use Python's syntax, which includes lookahead.
func ExampleCompilePattern() {
	pattern, err := rules.CompilePattern(`^web_(?!canary)`)
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(pattern.Search("web_01"))
	fmt.Println(pattern.Search("web_canary"))
	// Output:
	// true
	// false
}
