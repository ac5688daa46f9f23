/** A mock webhook for the tests of alerts. */

/** A Perl program that listens at its first argument, and appends each body to the second. */
export const WEBHOOK = String.raw`use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalAddr => $ARGV[0], Listen => 9, ReuseAddr => 1) or die;
while (my $client = $server->accept) {
  my $length = 0;
  while (<$client>) { last if /^\r$/; $length = $1 if /^content-length: (\d+)/i }
  read $client, my $body, $length;
  open my $file, ">>", $ARGV[1] or die;
  print $file "$body\n";
  close $file;
  print $client "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n";
}
`;

/** Parses the complete lines of the webhook's file. */
export const alertsIn = (file: string): readonly Readonly<Record<string, string>>[] =>
  (file.match(/.*\n/g) ?? []).map((line) => JSON.parse(line));
