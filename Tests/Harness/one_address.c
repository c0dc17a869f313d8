// Preloaded into a command, so that it can connect only to the port ONLY_PORT, as through a port forward.
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int connect(int file, const struct sockaddr *address, socklen_t length) {
    if (address->sa_family == AF_INET && ntohs(((const struct sockaddr_in *)address)->sin_port) != atoi(getenv("ONLY_PORT"))) {
        errno = EHOSTUNREACH;
        return -1;
    }
    return (int)syscall(SYS_connect, file, address, length);
}
