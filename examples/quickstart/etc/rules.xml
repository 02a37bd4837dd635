<root>
  <application name="my_movies">
    <start_sequence>1</start_sequence>
    <starting_strategy>LESS_LOADED</starting_strategy>
    <!-- If a node is lost, its processes start on another node. -->
    <running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
    <programs>
      <program name="movie_server">
        <start_sequence>1</start_sequence>
        <required>true</required>
        <expected_loading>10</expected_loading>
      </program>
      <program name="web_server">
        <start_sequence>2</start_sequence>
        <expected_loading>5</expected_loading>
      </program>
      <!-- The converters have no start_sequence, so they stay STOPPED until a user starts them. -->
      <program pattern="converter_">
        <expected_loading>10</expected_loading>
      </program>
    </programs>
  </application>
</root>
