package io.leasehold.spring.autoconfigure;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.context.ApplicationContext;

/**
 * Delegates to the application's {@link Partitions.Handler} bean. The bean is resolved lazily, because it may depend on
 * the {@link Partitions} bean.
 */
record BeanHandler(BeanFactory beans, String bean) implements Partitions.Handler {

    /**
     * Finds the handler whose qualifier is the lease's name. With only one partitioned lease, the qualifier is
     * optional. If the application has no handler, the result does nothing.
     *
     * @param partitioned the names of all partitioned leases
     */
    static Partitions.Handler of(String lease, Set<String> partitioned, ApplicationContext context) {
        BeanFactory beans = context.getAutowireCapableBeanFactory();
        List<String> all = List.of(context.getBeanNamesForType(Partitions.Handler.class, true, false));
        List<String> own = all.stream()
                .filter(bean -> BeanFactoryAnnotationUtils.isQualifierMatch(lease::equals, bean, beans))
                .toList();
        for (String bean : all) {
            if (partitioned.size() > 1
                    && partitioned.stream()
                            .noneMatch(
                                    name -> BeanFactoryAnnotationUtils.isQualifierMatch(name::equals, bean, beans))) {
                throw new LeaseConfigurationException(
                        "The handler '" + bean + "' belongs to none of the partitioned leases " + partitioned + ".",
                        "Mark it with @Qualifier and the name of its lease.");
            }
        }
        List<String> found = own.isEmpty() && partitioned.size() == 1 ? all : own;
        if (found.size() > 1) {
            throw new LeaseConfigurationException(
                    "The partitions of '" + lease + "' have several handlers: " + found + ".",
                    "Mark one of them with @Qualifier(\"" + lease + "\").");
        }
        return found.isEmpty() ? new Partitions.Handler() {} : new BeanHandler(beans, found.get(0));
    }

    @Override
    public void begin(Partition partition) {
        beans.getBean(bean, Partitions.Handler.class).begin(partition);
    }

    @Override
    public void end(Partition partition) {
        beans.getBean(bean, Partitions.Handler.class).end(partition);
    }
}
