"""Prints why tests would skip themselves, unless both RabbitMQ 3 and 4 are installed. For .ci/slow.sh."""

from tests.harness import rabbitmq


def main():
    try:
        rabbitmq.find(with_mirrors=True)
        if rabbitmq.find().version.startswith("3."):
            print("skipped: the tests with RabbitMQ 4; install micromamba, or set RABBITMQ_HOME")
    except rabbitmq.Missing as why:
        print(f"skipped: {why}")


if __name__ == "__main__":
    main()
