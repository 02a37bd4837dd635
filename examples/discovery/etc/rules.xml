<root>
  <application name="web">
    <start_sequence>1</start_sequence>
    <programs>
      <program name="web">
        <identifiers>left,right</identifiers>
        <start_sequence>1</start_sequence>
        <running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
      </program>
    </programs>
  </application>
</root>
