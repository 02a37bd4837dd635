<?xml version="1.0" encoding="UTF-8"?>
<root>
  <model name="check_data_bus">
    <identifiers>@SERVER</identifiers>
    <start_sequence>1</start_sequence>
    <required>true</required>
    <wait_exit>true</wait_exit>
  </model>
  <model name="service">
    <identifiers>@SERVER</identifiers>
    <start_sequence>2</start_sequence>
    <required>true</required>
    <expected_loading>2</expected_loading>
    <!-- The programs of a lost server restart on the other servers. -->
    <running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
  </model>

  <!-- The services spread over the servers. -->
  <application name="scen3_srv">
    <start_sequence>1</start_sequence>
    <starting_strategy>LESS_LOADED</starting_strategy>
    <starting_failure_strategy>CONTINUE</starting_failure_strategy>
    <programs>
      <!-- @ gives each server one process of the program -->
      <program pattern="scen3_check_internal_data_bus_">
        <reference>check_data_bus</reference>
        <identifiers>@,@SERVER</identifiers>
      </program>
      <program pattern="">
        <reference>service</reference>
      </program>
      <program pattern="scen3_check_common_data_bus_">
        <reference>check_data_bus</reference>
        <identifiers>@,@SERVER</identifiers>
        <start_sequence>3</start_sequence>
      </program>
      <program name="scen3_common_bus_interface">
        <reference>service</reference>
        <start_sequence>4</start_sequence>
      </program>
    </programs>
  </application>

  <!-- scen3_hci_N belongs to the Nth console. It starts when the services are up. -->
  <application pattern="scen3_hci_">
    <distribution>SINGLE_INSTANCE</distribution>
    <identifiers>#,@CONSOLE</identifiers>
    <start_sequence>2</start_sequence>
    <starting_failure_strategy>CONTINUE</starting_failure_strategy>
    <programs>
      <!-- A SINGLE_INSTANCE application uses its own identifiers, and ignores those of the model. -->
      <program name="scen3_check_internal_data_bus">
        <reference>check_data_bus</reference>
      </program>
      <program pattern="">
        <start_sequence>2</start_sequence>
        <expected_loading>8</expected_loading>
      </program>
    </programs>
  </application>
</root>
