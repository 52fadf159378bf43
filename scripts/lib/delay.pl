# Delays the packets that are routed to a TUN device, and then sends them on eth0. Many kernels lack netem, which
# would do this. Returns once the device is attached; a child process goes on until the device is deleted.
#
#   perl delay.pl DEVICE MILLISECONDS
use strict;
use warnings;
use POSIX ();
use Socket;

use constant { TUNSETIFF => 0x400454ca, IFF_TUN_NO_PI => 0x1001, IPPROTO_RAW => 255, SO_BINDTODEVICE => 25 };

my ($device, $millis) = @ARGV;
my $request = pack 'a16 S x22', $device, IFF_TUN_NO_PI;
open my $tun, '+<:raw', '/dev/net/tun' or die "/dev/net/tun: $!\n";
ioctl $tun, TUNSETIFF, $request or die "$device: $!\n";
socket my $wire, AF_INET, SOCK_RAW, IPPROTO_RAW or die "raw socket: $!\n";
setsockopt $wire, SOL_SOCKET, SO_BINDTODEVICE, "eth0\0" or die "eth0: $!\n";
exit 0 if fork // die "fork: $!\n";
POSIX::setsid();
POSIX::close($_) for 0 .. 2;

# perl-base has no finer clock than these ticks of 10 ms. One more tick makes the delay a lower bound.
my $hertz = POSIX::sysconf(POSIX::_SC_CLK_TCK());
my $ticks = POSIX::ceil($millis * $hertz / 1000) + 1;
my @queue;
vec(my $wanted = '', fileno $tun, 1) = 1;
while (1) {
    if (select(my $ready = $wanted, undef, undef, @queue ? 0.002 : 1) > 0) {
        sysread $tun, my $packet, 65536 or exit 0;
        push @queue, [(POSIX::times())[0] + $ticks, $packet] if ord($packet) >> 4 == 4;
    } elsif (!@queue) {
        ioctl $tun, 0x800454d2, $request or exit 0; # TUNGETIFF fails once the device is gone
    }
    my $now = (POSIX::times())[0];
    while (@queue && $queue[0][0] <= $now) {
        my $packet = (shift @queue)->[1];
        my $destination = substr $packet, 16, 4;
        send $wire, $packet, 0, pack_sockaddr_in(0, $destination);
    }
}
