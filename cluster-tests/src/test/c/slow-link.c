// A one-way link between two network namespaces, for kernels without netem. See SlowLink.java.
//
//   slow-link DEVICE FROM_NAMESPACE TO_NAMESPACE DELAY_MS JITTER_MS LOSS_PERCENT BYTES_PER_SECOND QUEUE_PACKETS
//
// Creates a TUN device in each namespace, prints "ready", and carries packets from the first to the second, in order.
// A rate of 0 means no limit. Ends when its standard input is closed or a device is deleted.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { MTU = 1500 };

typedef struct {
  double due;
  ssize_t size;
  char data[MTU];
} Packet;

static void fail(const char *what) {
  perror(what);
  exit(1);
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static int create_device(const char *name, const char *namespace) {
  if (setns(open(namespace, O_RDONLY), CLONE_NEWNET)) fail(namespace);
  struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  snprintf(request.ifr_name, IFNAMSIZ, "%s", name);
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (device < 0 || ioctl(device, TUNSETIFF, &request)) fail("/dev/net/tun");
  return device;
}

int main(int argc, char **argv) {
  if (argc != 9) {
    fputs("usage: see slow-link.c\n", stderr);
    return 2;
  }
  int from = create_device(argv[1], argv[2]), to = create_device(argv[1], argv[3]);
  double delay = atof(argv[4]) / 1e3, jitter = atof(argv[5]) / 1e3, loss = atof(argv[6]) / 100, rate = atof(argv[7]);
  long capacity = atol(argv[8]), head = 0, tail = 0;
  Packet *queue = calloc(capacity, sizeof *queue), packet;
  if (!queue) fail("the queue");
  srand48(getpid());
  puts("ready");
  fflush(stdout);

  for (double last_due = 0;;) {
    while ((packet.size = read(from, packet.data, MTU)) > 0) {
      if (drand48() < loss || tail - head == capacity) continue;
      double due = now() + delay + jitter * (2 * drand48() - 1);
      packet.due = last_due = (due > last_due ? due : last_due) + (rate > 0 ? packet.size / rate : 0);
      queue[tail++ % capacity] = packet;
    }
    double wait = 0;
    for (; head < tail && (wait = queue[head % capacity].due - now()) <= 0; head++) {
      if (write(to, queue[head % capacity].data, queue[head % capacity].size) < 0) fail("write");
    }
    struct pollfd inputs[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = from, .events = POLLIN}};
    poll(inputs, 2, head < tail ? 1 + (int)(wait * 1e3) : -1);
    if (inputs[0].revents || inputs[1].revents & POLLERR) return 0;
  }
}
